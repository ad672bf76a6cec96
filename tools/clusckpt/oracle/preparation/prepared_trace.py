"""The form in which every later stage takes a trace."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Self

from msgspec import structs

from clusckpt.files.traces.trace_line import is_extended
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.refused_writes import without_refused_write
from clusckpt.oracle.preparation.whole_keys import with_whole_keys
from clusckpt_model.logs.moments import orders_by_time
from clusckpt_model.logs.times import capture_seconds
from clusckpt_model.names import Folded
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import UNKNOWN, Header, TraceLine


@dataclass(frozen=True, slots=True)
class Exceptions:
    """Ways in which a run may depart from the ordinary run.

    If the ordinary run rejects a trace, `decision.causes` allows these departures to find out which
    of them the trace needs.

    Attributes:
        slow: the resources that may take any time to start or stop, each with the number of the
            line from which that is allowed.
        unseen_restarts: whether a resource may restart, or a group move, although no line shows it.
        late_captures: whether a capture may take longer than the capture delay.
        failed_restores: whether a restore may fail although no line logs the failure.
    """

    slow: Mapping[Folded, int] = field(default_factory=dict)
    unseen_restarts: bool = False
    late_captures: bool = False
    failed_restores: bool = False


NO_EXCEPTIONS: Final = Exceptions()


@dataclass(frozen=True, slots=True)
class PreparedTrace:
    """A trace, and the rules to check it with.

    Attributes:
        lines: they can be iterated more than once. Without `history`, they are events of the model
            in their order. With it, they are as they were logged, in one possible order.
        allows_failures: whether a resource may fail by itself where a line of a timed log shows it.
    """

    header: Header
    lines: Iterable[TraceLine]
    rules: Rulebook
    exceptions: Exceptions = NO_EXCEPTIONS
    history: History | None = None
    allows_failures: bool = False

    def under(self, rules: Rulebook) -> Self:
        """Return the same trace with other rules."""
        return replace(self, rules=rules)

    def capture_delay(self, *, is_ordinary: bool) -> float | None:
        """Return the seconds within which a change is captured, or None if nothing limits that.

        Only a delay that the header states binds every run, and only if no change can be missing.
        """
        if is_ordinary:
            return None if self.exceptions.late_captures else capture_seconds(self.header)
        return None if self.header.missing else self.header.capture_delay


def exact_header(header: Header) -> Header:
    """Return the header for lines that are complete, and in the order in which they happened."""
    return structs.replace(header, skew=None, missing=())


def prepare(header: Header, lines: Iterable[TraceLine], rules: Rulebook) -> PreparedTrace:
    """Prepare a trace. Lines that are not in memory stay so, unless the header needs them."""
    if header.capture_delay is not None and isinstance(lines, Iterator):
        lines = list(lines)  # The delay can make it necessary to read them again.
    if header.skew is None and not (isinstance(lines, Sequence) and any(map(is_extended, lines))):
        return PreparedTrace(header, lines, rules)
    given = list(lines)
    if header.skew is None and not any(
        orders_by_time(line) or line.returned == UNKNOWN for line in given
    ):
        return PreparedTrace(
            header,
            [without_refused_write(header, line) for line in with_whole_keys(header, given)],
            rules,
        )
    history = History(header, given)
    return PreparedTrace(
        header, [moment.line for moment in history.moments], rules, history=history
    )
