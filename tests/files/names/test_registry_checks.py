"""Registry contents need well-formed keys, and no names that differ only in case."""

import pytest

from clusckpt.files.keys.key_checks import (
    Tree,
    container_fault,
    container_faults,
    stored_faults,
    tree_faults,
    value_fault,
)
from clusckpt.files.syntax.locations import Fault
from clusckpt_spec.formats.values import RawValue, RegistryType


def test_valid_tree_is_accepted() -> None:
    """Missing keys, missing values, the default value and raw values are all allowed."""
    tree: Tree = {
        r"Software\A": {"": "x", "Mode": 1, "Gone": None, "Raw": RawValue("REG_BINARY", "00fF")},
        r"Software\B": None,
    }

    assert list(tree_faults(("registry", "N1"), tree)) == []


def test_tree_errors_are_reported_with_location() -> None:
    tree: Tree = {
        r"Software\A": {"Mode": 1, "MODE": 2, "Raw": RawValue("REG_BINARY", "0")},
        r"SOFTWARE\a": {},
        r"\Software": None,
    }
    found = {location: fault.came for location, fault in tree_faults(("registry", "N1"), tree)}

    assert found == {
        ("registry", "N1", r"SOFTWARE\a"): (
            r'duplicate key "SOFTWARE\a" (first defined as "Software\A")'
        ),
        ("registry", "N1", r"Software\A", "MODE"): (
            'duplicate value "MODE" (first defined as "Mode")'
        ),
        ("registry", "N1", r"Software\A", "Raw"): 'invalid hexadecimal data "0"',
        ("registry", "N1", r"\Software"): r'leading backslash in key "\Software"',
    }


@pytest.mark.parametrize("registry_type", RegistryType.__members__)
def test_every_type_can_be_written_raw(registry_type: str) -> None:
    assert value_fault(RawValue(registry_type, "")) is None


@pytest.mark.parametrize("digits", ["0", "zz", "00 11", "00\n", "0x00"])
def test_bytes_must_be_pairs_of_hex_digits(digits: str) -> None:
    fault = value_fault(RawValue("REG_BINARY", digits))

    assert fault is not None
    assert fault.allowed == "two hexadecimal digits for each byte"


def test_unknown_type_error_lists_valid_types() -> None:
    fault = value_fault(RawValue("REG_SZ\n", "00"))

    assert fault == Fault(
        r'unknown registry type "REG_SZ\u000a"',
        f"one of {', '.join(RegistryType.__members__)}, or a 32-bit number",
        "use the name of the type",
    )


@pytest.mark.parametrize("value", ["text", "", 0, None])
def test_plain_values_are_accepted(value: str | int | None) -> None:
    assert value_fault(value) is None


def test_containers_use_crypto_checkpoint_syntax() -> None:
    found = list(container_faults(("containers", "N1"), [r"1\P\K", r"1\\K", "K"]))

    assert [location for location, _ in found] == [("containers", "N1", "K")]
    assert found[0][1].came == 'invalid key container "K"'
    assert container_fault(r"1\\K") is None


def test_stored_copies_are_validated() -> None:
    """Roots must be keys or containers, keys must be unique, and copies are validated as trees."""
    found = {
        location: fault.came
        for location, fault in stored_faults(
            ("stored", "R"),
            {
                r"Software\A": {r"Software\A\\B": {}},
                r"software\a": None,
                r"1\\K": None,
                r"1\\k": None,
                "": None,
            },
        )
    }

    assert found == {
        ("stored", "R", r"software\a"): (
            r'duplicate root "software\a" (first defined as "Software\A")'
        ),
        ("stored", "R", r"Software\A", r"Software\A\\B"): (
            r'empty component in key "Software\A\\B"'
        ),
        ("stored", "R", ""): "empty key",
    }


def test_same_key_in_two_control_sets_is_rejected() -> None:
    """The error is reported at the second occurrence."""
    names = r"System\CurrentControlSet\A", r"System\ControlSet001\a", r"System\ControlSet002\A"
    found = list(tree_faults(("registry", "N1"), {name: {} for name in names}))

    assert [(location, fault.came) for location, fault in found] == [
        (
            ("registry", "N1", names[1]),
            f'duplicate key "{names[1]}" (an alias of "{names[0]}")',
        )
    ]


def test_duplicate_container_is_rejected_in_any_spelling() -> None:
    """Spellings may differ in case, and in whether they name the default provider."""
    named = r"1\Microsoft Strong Cryptographic Provider\K"
    found = list(container_faults(("containers", "N1"), [r"1\\K", r"1\\k", named, r"1\P\K"]))

    assert [(location[-1], fault.came) for location, fault in found] == [
        (r"1\\k", r'duplicate key container "1\\k" (first defined as "1\\K")'),
        (named, rf'duplicate key container "{named}" (an alias of "1\\K")'),
    ]
