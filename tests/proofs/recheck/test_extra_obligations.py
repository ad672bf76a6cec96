"""The independently derived extra obligations match those of the engine."""

import pytest

from clusckpt_proofs import obligations
from clusckpt_proofs.recheck.expectation import required_obligations
from clusckpt_spec.readings import READINGS


@pytest.mark.parametrize("name", READINGS)
def test_required_obligations_match_the_engine(name: str) -> None:
    """The deadlock witness is the engine's only additional obligation."""
    shown = {one.name for one in obligations([READINGS[name]])}

    assert shown - required_obligations(name).keys() == {
        f"{name}/calls/witness/ordinary_code_closes_a_cycle"
    }
    assert required_obligations(name).keys() - shown == set()


@pytest.mark.long(keep=["live-pair"])
@pytest.mark.parametrize("name", ["mscs-page", "live-pair"])
def test_required_terms_match_the_engine(name: str) -> None:
    chosen = [
        one
        for one in obligations([READINGS[name]])
        if (one.refutation is not None and one.name.split("/")[2] in {"progress", "collision"})
        or "copy_depends_on_its_owner_only" in one.name
    ]
    differing = []
    for one in chosen:
        wanted = required_obligations(name)[one.name].refutation
        assert wanted is not None
        assert one.refutation is not None
        pairs = list(zip(wanted(), one.refutation(), strict=True))
        if not all(left.eq(right) for left, right in pairs):
            differing.append(one.name)

    assert chosen
    assert differing == []
