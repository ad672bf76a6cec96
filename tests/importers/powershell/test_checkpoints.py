"""Test the conversion of Get-ClusterCheckpoint objects to checkpoints."""

import pytest

from clusckpt.importers.powershell.checkpoints import checkpoint_of, checkpoints_in
from clusckpt.importers.powershell.objects import CmdletObject
from clusckpt.importers.reader import UnclearInput
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import RegistryCheckpoint


def listed(name: str, provider_type: object = "", key: str = "") -> CmdletObject:
    """An object with all four properties."""
    return CmdletObject({"resource": "R", "name": name, "type": provider_type, "key": key})


def test_object_without_type_and_key_is_registry_checkpoint() -> None:
    """The Name is then a registry key, even without a backslash."""
    assert checkpoint_of(listed(r"software\x")) == RegistryCheckpoint(r"software\x")
    assert checkpoint_of(listed("software")) == RegistryCheckpoint("software")


def test_object_with_type_and_key_is_crypto_checkpoint() -> None:
    """The container is written in the syntax that the control codes accept."""
    assert checkpoint_of(listed("Provider", 1, "Crypto")) == r"1\Provider\Crypto"
    assert checkpoint_of(listed("", "24", "Crypto")) == r"24\\Crypto"


@pytest.mark.parametrize(
    ("provider", "number"),
    [
        ("Microsoft Enhanced Cryptographic Provider v1.0", 1),
        ("microsoft enhanced rsa and aes cryptographic provider", 24),
        ("Provider of somebody else", 0),
    ],
)
def test_blank_type_is_inferred_from_provider(provider: str, number: int) -> None:
    """A known provider name determines the type; an unknown provider gets type 0."""
    assert checkpoint_of(listed(provider, "", "Crypto")) == rf"{number}\{provider}\Crypto"


@pytest.mark.parametrize(
    ("given", "reason"),
    [
        (listed("", "", "Crypto"), "the object has a Key but no Name or Type"),
        (listed("Provider", "1"), "the object has a Type but no Key"),
        (listed("Provider", "RSA", "K"), 'the Type is not a decimal provider type: "RSA"'),
        (listed(""), "the object has no Name"),
        (
            listed(r"\Software\X"),
            (
                r'leading backslash in key "\Software\X"; expected a key relative to '
                r"HKEY_LOCAL_MACHINE, such as Software\Example (CKPT-ADD-REGISTRY: Do not use a "
                r'leading backslash) (use "Software\X")'
            ),
        ),
        (
            CmdletObject({"resource": "R", "name": "Microsoft Base Cryptographic Provider v1.0"}),
            "the Name may be a key or a provider, because Type and Key are not shown",
        ),
    ],
)
def test_incomplete_or_malformed_checkpoint_is_reported(given: CmdletObject, reason: str) -> None:
    with pytest.raises(UnclearInput) as refused:
        checkpoint_of(given)

    assert str(refused.value) == reason


@pytest.mark.parametrize(
    ("written", "keys"),
    [
        (r"software\x", [r"software\x"]),
        (r"software\x;SOFTWARE\y", [r"software\x", r"SOFTWARE\y"]),
        (r"software\x, system\y | software\z", [r"software\x", r"system\y", r"software\z"]),
        (r"{software\x software\y}", [r"software\x software\y"]),
    ],
)
def test_joined_key_list_is_split(written: str, keys: list[str]) -> None:
    """A joined list is split where the next key begins."""
    given = CmdletObject({"registrycheckpoints": written})

    assert checkpoints_in(given, CheckpointKind.REGISTRY) == tuple(map(RegistryCheckpoint, keys))


@pytest.mark.parametrize("written", [r"software\x software\y", r"software\x; y\z"])
def test_ambiguous_key_list_is_not_read_as_one_key(written: str) -> None:
    """Text that may contain several keys is never read as a single key."""
    with pytest.raises(UnclearInput, match=r"may be(?:long)?"):
        checkpoints_in(CmdletObject({"registrycheckpoints": written}), CheckpointKind.REGISTRY)
    with pytest.raises(UnclearInput, match="may be several keys"):
        checkpoint_of(listed(r"software\x;software\y"))
