"""Keys and crypto checkpoints must use the syntax that the control codes accept."""

import pytest

from clusckpt.files.keys.key_checks import crypto_fault, key_fault
from clusckpt.files.syntax.locations import Fault

KEY = r"a key relative to HKEY_LOCAL_MACHINE, such as Software\Example"
CRYPTO = r"Type\Name\Key with a decimal provider type (CKPT-ADD-CRYPTO)"


@pytest.mark.parametrize(
    "key",
    [
        r"Software\Example",
        "SYSTEM",
        r"software\Microsoft\Microsoft SQL Server\MSSQL15.PAY\CPE",
        r"Cluster\Resources\{3f0d9f0e-6b0e-4f0e-9b3c-0a6a3f1d2c11}",
        r"Software\Größe...",
        r"Software\HKLM\x",
        r"HKLMSoftware",
    ],
)
def test_valid_keys_are_accepted(key: str) -> None:
    """The keys are ones that real products checkpoint."""
    assert key_fault(key) is None


@pytest.mark.parametrize(
    ("key", "fault"),
    [
        ("", Fault("empty key", KEY, "specify the registry key")),
        (
            "\\\\Software",
            Fault(
                r'leading backslash in key "\\Software"',
                f"{KEY} (CKPT-ADD-REGISTRY: Do not use a leading backslash)",
                'use "Software"',
            ),
        ),
        (
            "Software\\Example\\",
            Fault(
                r'empty component in key "Software\Example\"',
                f"{KEY}; other forms are undocumented (A8)",
                "remove the trailing or doubled backslash",
            ),
        ),
        (
            r"Software\\Example",
            Fault(
                r'empty component in key "Software\\Example"',
                f"{KEY}; other forms are undocumented (A8)",
                "remove the trailing or doubled backslash",
            ),
        ),
        (
            "Software\new",
            Fault(
                r'control character in key "Software\u000aew"',
                f"{KEY}, with printable characters only (SysInfo/structure-of-the-registry)",
                "double each backslash in JSON and in double-quoted strings; use single "
                "backslashes elsewhere",
            ),
        ),
        (
            "Software\0",
            Fault(
                r'control character in key "Software\u0000"',
                f"{KEY}, with printable characters only (SysInfo/structure-of-the-registry)",
                "double each backslash in JSON and in double-quoted strings; use single "
                "backslashes elsewhere",
            ),
        ),
        (
            r"hklm\Software",
            Fault(
                r'hive prefix in key "hklm\Software"',
                f"{KEY}, without the hive (CKPT-ADD-REGISTRY, A8)",
                r'remove "hklm\" from the key',
            ),
        ),
        (
            "HKEY_LOCAL_MACHINE",
            Fault(
                'hive prefix in key "HKEY_LOCAL_MACHINE"',
                f"{KEY}, without the hive (CKPT-ADD-REGISTRY, A8)",
                'remove "HKEY_LOCAL_MACHINE" from the key',
            ),
        ),
    ],
)
def test_malformed_keys_are_rejected(key: str, fault: Fault) -> None:
    """The error gives the syntax rule and a hint."""
    assert key_fault(key) == fault


@pytest.mark.parametrize(
    "checkpoint",
    [
        r"1\Microsoft Base Cryptographic Provider v1.0\MyKey",
        r"1\\MyKey",
        r"24\Provider\b5a571f2-c28b-48fa-b82f-a80000000000",
        r"1\Provider\Key\with\backslashes",
    ],
)
def test_valid_crypto_checkpoints_are_accepted(checkpoint: str) -> None:
    """Both published forms are accepted, and everything after the second backslash is the key."""
    assert crypto_fault(checkpoint) is None


@pytest.mark.parametrize(
    "checkpoint",
    [
        "",
        "MyKey",
        r"1\MyKey",
        r"1\Provider" + "\\",
        r"\Provider\Key",
        r"-1\P\K",
        r"PROV\P\K",
        "\N{ARABIC-INDIC DIGIT ONE}\\P\\K",
    ],
)
def test_malformed_crypto_checkpoints_are_rejected(checkpoint: str) -> None:
    """The cases are a missing part and a type that is not decimal."""
    assert crypto_fault(checkpoint) == Fault(
        f'invalid crypto checkpoint "{checkpoint}"',
        CRYPTO,
        r"for example, 1\Microsoft Base Cryptographic Provider v1.0\MyKey; Name may be empty",
    )


def test_control_character_in_key_container_is_explained() -> None:
    """The error explains that a backslash became a line break, using the caller's term."""
    assert crypto_fault("1\\Provider\new", "key container") == Fault(
        r'invalid key container "1\Provider\u000aew"',
        CRYPTO,
        "double each backslash in JSON and in double-quoted strings; use single backslashes "
        "elsewhere",
    )
