"""The oracle recognizes every equivalent spelling of a key or container name."""

import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Platform
from clusckpt_spec.formats.events import AnyEvent, CryptGenKey, RegSetValueEx
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine

STRONG = "Microsoft Strong Cryptographic Provider"


def judged(event: AnyEvent, seen: Observation, platform: Platform = "x64") -> VerdictKind:
    """Return the verdict on one event and its observation."""
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (), (), platform=platform)
    line = TraceLine(2, event, "ERROR_SUCCESS", seen)
    return replay(Header(TRACE_FORMAT, cluster), (line,), MSCS_PAGE_RULES).kind


def value_at(key: str) -> Observation:
    """Return an observation of a key with the test value on a node."""
    return Observation(registry={"N1": {key: {"v": 1}}})


@pytest.mark.parametrize(
    ("write", "seen"),
    [
        (RegSetValueEx("N1", r"Software\A", "v", 1, "32"), r"Software\Wow6432Node\A"),
        (RegSetValueEx("N1", r"Software\A", "v", 1, "64"), r"Software\A"),
        (RegSetValueEx("N1", r"Software\Policies\A", "v", 1, "32"), r"Software\Policies\A"),
        (RegSetValueEx("N1", r"System\ControlSet001\A", "v", 1), r"System\CurrentControlSet\A"),
        (RegSetValueEx("N1", r"System\CurrentControlSet\A", "v", 1), r"System\ControlSet001\A"),
    ],
)
def test_write_is_visible_under_an_equivalent_key_name(write: RegSetValueEx, seen: str) -> None:
    """It is not visible under the name of a different key."""
    assert judged(write, value_at(seen)) is VerdictKind.CONFORMS
    assert judged(write, value_at(seen + "0")) is VerdictKind.VIOLATES


def test_x86_does_not_redirect_to_wow6432node() -> None:
    """On x86 the 32-bit view is the only one."""
    write = RegSetValueEx("N1", r"Software\A", "v", 1, "32")

    assert judged(write, value_at(r"Software\A"), "x86") is VerdictKind.CONFORMS
    assert judged(write, value_at(r"Software\Wow6432Node\A"), "x86") is VerdictKind.VIOLATES


def test_keys_are_visible_under_an_equivalent_container_name() -> None:
    event = CryptGenKey("N1", r"1\\K", "keys")
    seen, other = (
        Observation(containers={"N1": {rf"1\{name}\k": "keys"}}) for name in (STRONG, "P")
    )

    assert judged(event, seen) is VerdictKind.CONFORMS
    assert judged(event, other) is VerdictKind.VIOLATES
