"""Rules ask of contents only whether they are equal, so numbers can stand for them."""

from clusckpt.files.line_contents import numbered_line
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import RawValue


def test_a_line_in_numbers() -> None:
    """Equal contents have one number, however they are written; one that may be too large stays."""
    large = "x" * (1 << 20)
    seen = Observation(
        registry={
            "N1": {"S": {"v": RawValue("REG_SZ", "61000000"), "w": "b", "x": None}, "T": None}
        },
        stored={"A": {"S": {"S": {"v": large}}, "T": None}},
    )
    found = numbered_line(TraceLine(2, RegSetValueEx("N1", "S", "v", "a"), 0, seen))

    assert found.line.event == RegSetValueEx("N1", "S", "v", 0)
    assert found.line.observed == Observation(
        registry={"N1": {"S": {"v": 0, "w": 1, "x": None}, "T": None}},
        stored={"A": {"S": {"S": {"v": large}}, "T": None}},
    )
    assert found.contents == ((1, b"a\0\0\0"), (1, b"b\0\0\0"))
