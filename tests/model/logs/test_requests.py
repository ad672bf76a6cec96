"""Which later lines show that a request has not finished."""

from clusckpt_model.logs.definition import Definition, find_run
from tests.support.oracle.histories.tiny_logs import tiny_log


def test_a_refused_request_shows_that_a_move_is_still_in_progress():
    """Without the refusal, the move must have restored the data long before the read."""
    start = ["1 online A 0", "2 move G N2"]

    def conforms(*lines):
        return find_run(Definition.of(tiny_log(*start, *lines))) is not None

    assert conforms("99 read N2 2", "100 offline A ERROR_INVALID_STATE")
    assert not conforms("99 read N2 2")
