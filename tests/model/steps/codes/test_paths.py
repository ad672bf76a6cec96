"""Tests for which registry paths and views the control codes accept and treat as equal."""

import pytest

from clusckpt_model.buffers import encode_string
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.registry import RegistryKey
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_model.state import CheckpointKind, CheckpointName, NoTree
from clusckpt_model.steps.codes.call import RegistryPath, registry_path
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from tests.support.model.drive import ADD, DELETE, GET, Driver, rules_with

KEY = "Software\\Acme"
NARROW_KEY = "Software\\Wow6432Node\\Acme"
ADD_32 = ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT.published_name
ADD_64 = ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT.published_name
ADDED = {Status.ERROR_SUCCESS}
FAILS = {Status.UNSPECIFIED_FAILURE}
KNOWN = {Status.ERROR_ALREADY_EXISTS}
TOO_LONG = "Software\\" + "x" * 256
TOO_DEEP = "\\".join(["x"] * 513)


def driver(choices: dict[AmbiguityID, str] | None = None) -> Driver:
    """A cluster under these choices whose node N1 has the key in both views."""
    cluster = Driver(rules_with(choices or {}))
    cluster.write("N1", KEY, "native")
    cluster.write("N1", NARROW_KEY, "narrow")
    return cluster


def on_x86(choices: dict[AmbiguityID, str] | None = None) -> Driver:
    """The same cluster on a 32-bit Windows, where Wow6432Node is a key like any other."""
    cluster = driver(choices)
    registry = cluster.state.nodes[fold("N1")].registry
    groups = (Group("GA", owner="N1"),)
    written = Cluster(CLUSTER_FORMAT, ("N1", "N2"), groups, (Resource("A", "GA"),), platform="x86")
    cluster.state = initial_state(Header(TRACE_FORMAT, written))
    cluster.state = cluster.state.with_registry(fold("N1"), registry)
    return cluster


def add(
    cluster: Driver, text: str = KEY, code: str = ADD, caller: str | None = None
) -> set[Status]:
    """Add a root and return the results, of which there is exactly one."""
    event = ClusterResourceControl("A", code, text, caller=caller)  # type: ignore[arg-type]
    statuses = cluster.statuses(event)
    (status,) = statuses
    cluster.do(event, status)
    return statuses


def listed(cluster: Driver) -> set[str]:
    """Return the paths that the GET code lists."""
    return set(cluster.control("A", GET, None).output or ())


def content(cluster: Driver, *, alternate: bool = False) -> str | None:
    """The value in the stored copy of the key."""
    name = CheckpointName(CheckpointKind.REGISTRY, fold(KEY), alternate)
    copy = cluster.state.copies.get((fold("A"), name))
    if not isinstance(copy, RegistryKey):
        return None
    return copy.values[fold("v")].content.decode("utf-16-le").rstrip("\0")


@pytest.mark.rule("CKPT-ADD-REGISTRY")
@pytest.mark.parametrize(("choice", "answer"), [("fails", FAILS), ("succeeds-empty", ADDED)])
def test_adding_missing_key_fails_or_stores_absent_tree(choice: str, answer: set[Status]) -> None:
    """Adding a missing key fails, or stores a copy that records its absence (A6)."""
    cluster = driver({AmbiguityID.A6: choice})
    missing = "Software\\Missing"

    assert add(cluster, missing) == answer
    assert listed(cluster) == ({missing} if answer == ADDED else set())
    assert cluster.copy("A", missing) == (NoTree() if answer == ADDED else None)


@pytest.mark.rule("CKPT-ADD-REGISTRY", "CKPT-DELETE-REGISTRY")
@pytest.mark.parametrize(("choice", "answer"), [("fails", FAILS), ("stripped", ADDED)])
def test_leading_backslash_fails_or_is_stripped(choice: str, answer: set[Status]) -> None:
    """A leading backslash makes an add and a delete fail, or is removed from both (A7)."""
    cluster = driver({AmbiguityID.A7: choice})

    assert add(cluster, "\\" + KEY) == answer
    assert listed(cluster) == ({KEY} if answer == ADDED else set())
    assert cluster.statuses(ClusterResourceControl("A", DELETE, "\\" + KEY)) == answer


@pytest.mark.rule("CKPT-ADD-REGISTRY")
@pytest.mark.parametrize(
    "text",
    [KEY + "\\", "Software\\\\Acme", "HKLM\\" + KEY, "hkey_local_machine\\" + KEY + "\\\\"],
)
@pytest.mark.parametrize("choice", ["refused", "normalised", "stored-as-given"])
def test_malformed_path_on_add_depends_on_the_choice(choice: str, text: str) -> None:
    """A malformed path is rejected, repaired, or listed unchanged without a copy (A8)."""
    cluster = driver({AmbiguityID.A8: choice})
    expected = {"refused": FAILS, "normalised": ADDED, "stored-as-given": ADDED}[choice]
    names = {"refused": set[str](), "normalised": {KEY}, "stored-as-given": {text}}[choice]

    assert add(cluster, text) == expected
    assert listed(cluster) == names
    assert (content(cluster) == "native") == (choice == "normalised")


@pytest.mark.rule("CKPT-DELETE-REGISTRY")
@pytest.mark.parametrize(
    ("choice", "answer"),
    [
        ("refused", FAILS),
        ("normalised", ADDED),
        ("stored-as-given", {Status.ERROR_FILE_NOT_FOUND}),
    ],
)
def test_delete_handles_malformed_path_like_add(choice: str, answer: set[Status]) -> None:
    """A delete treats a malformed path as an add does, and then looks for it (A8)."""
    cluster = driver({AmbiguityID.A8: choice})
    add(cluster)

    assert cluster.statuses(ClusterResourceControl("A", DELETE, KEY + "\\")) == answer


@pytest.mark.rule("CKPT-ADD-REGISTRY")
@pytest.mark.parametrize(
    ("data", "answers"),
    [
        (None, (FAILS, FAILS, FAILS)),
        (b"", (FAILS, FAILS, FAILS)),
        (encode_string(""), (FAILS, FAILS, FAILS)),
        (encode_string(KEY), (ADDED, ADDED, ADDED)),
        (encode_string(KEY)[:-2], (FAILS, ADDED, ADDED)),
        (encode_string(KEY)[:-1], (FAILS, ADDED, ADDED)),
        (encode_string(KEY) + b"\0", (FAILS, ADDED, ADDED)),
        (encode_string(KEY + "\0x"), (FAILS, ADDED, ADDED)),
        (encode_string(KEY + "\ud800"), (FAILS, FAILS, FAILS)),
    ],
)
def test_malformed_buffer_handling_depends_on_the_choice(
    data: bytes | None, answers: tuple[set[Status], ...]
) -> None:
    """A malformed buffer is rejected, repaired or used as is (A8).

    A lone surrogate cannot be repaired; used as is, it names a key that does not exist.
    """
    for choice, answer in zip(("refused", "normalised", "stored-as-given"), answers, strict=True):
        cluster = driver({AmbiguityID.A8: choice})
        written = None if data is None else data.hex()

        assert cluster.statuses(ClusterResourceControl("A", ADD, input_bytes=written)) == answer


@pytest.mark.rule("CKPT-ADD-REGISTRY")
@pytest.mark.parametrize("text", [TOO_LONG, TOO_DEEP])
@pytest.mark.parametrize("choice", ["refused", "normalised", "stored-as-given"])
def test_path_beyond_registry_limits_always_fails(text: str, choice: str) -> None:
    """A path that is too long fails regardless of how missing keys are handled."""
    cluster = driver({AmbiguityID.A6: "succeeds-empty", AmbiguityID.A8: choice})

    assert add(cluster, text) == FAILS


def test_a_path_keeps_its_spelling() -> None:
    """The list contains the path exactly as it was passed."""
    found = registry_path(MSCS_PAGE_RULES, encode_string("sOFTWARE\\acme"))

    assert found == RegistryPath("sOFTWARE\\acme", ("sOFTWARE", "acme"))


@pytest.mark.rule("CKPT-NAMES-CASELESS")
@pytest.mark.parametrize(
    ("choice", "answer", "unknown"),
    [
        ("case-insensitive", KNOWN, ADDED),
        ("case-sensitive", ADDED, {Status.ERROR_FILE_NOT_FOUND}),
    ],
)
def test_path_case_sensitivity_depends_on_the_choice(
    choice: str, answer: set[Status], unknown: set[Status]
) -> None:
    """A path in another case is either the same checkpoint or a different one (A9)."""
    cluster = driver({AmbiguityID.A9: choice})
    add(cluster)

    assert cluster.statuses(ClusterResourceControl("A", DELETE, KEY.lower())) == unknown
    assert add(cluster, KEY.upper()) == answer
    assert len(listed(cluster)) == (1 if answer == KNOWN else 2)


@pytest.mark.rule("CKPT-ADD-REGISTRY-32BIT")
@pytest.mark.parametrize(
    ("choice", "native_second"), [("common-namespace", KNOWN), ("native-first-only", ADDED)]
)
@pytest.mark.parametrize("native", [ADD, ADD_64])
def test_adding_path_in_both_views_depends_on_order(
    choice: str, native_second: set[Status], native: str
) -> None:
    """Adding the alternate view after the native one fails; the reverse order may fail (A10)."""
    first_native, first_alternate = (
        driver({AmbiguityID.A10: choice}),
        driver({AmbiguityID.A10: choice}),
    )
    add(first_native, code=native)
    add(first_alternate, code=ADD_32)

    assert add(first_native, code=ADD_32) == KNOWN
    assert add(first_alternate, code=native) == native_second
    assert add(first_alternate, code=ADD_32) == KNOWN


@pytest.mark.rule("CKPT-GET-REGISTRY", "CKPT-DELETE-REGISTRY")
def test_path_added_in_both_views_is_listed_twice() -> None:
    """The path has two stored copies, and one delete may remove either of them."""
    cluster = driver({AmbiguityID.A10: "native-first-only"})
    add(cluster, code=ADD_32)
    add(cluster)
    listing = cluster.control("A", GET, None).listing
    left = {
        tuple(one.alternate for one in outcome.state.resources[fold("A")].checkpoints)
        for outcome in cluster.outcomes(ClusterResourceControl("A", DELETE, KEY))
    }

    assert (content(cluster), content(cluster, alternate=True)) == ("native", "narrow")
    assert listing is not None
    assert listing.strings == (KEY, KEY)
    assert left == {(False,), (True,)}


@pytest.mark.rule("CKPT-DELETE-REGISTRY")
@pytest.mark.parametrize(
    ("choice", "answer"), [("all-three-kinds", ADDED), ("plain-kind-only", FAILS)]
)
@pytest.mark.parametrize("code", [ADD_32, ADD_64])
def test_deleting_view_specific_roots_depends_on_the_choice(
    choice: str, answer: set[Status], code: str
) -> None:
    """The one delete code removes all three kinds, or fails for all but the plain one (A11)."""
    cluster, plain = driver({AmbiguityID.A11: choice}), driver({AmbiguityID.A11: choice})
    add(cluster, code=code)
    add(plain)
    event = ClusterResourceControl("A", DELETE, KEY)

    assert cluster.statuses(event) == answer
    assert plain.statuses(event) == ADDED


@pytest.mark.rule("CKPT-GET-REGISTRY")
@pytest.mark.parametrize(
    ("choice", "names"),
    [("union-of-kinds", {KEY, "Software", "System"}), ("plain-kind-only", {KEY})],
)
def test_listing_view_specific_roots_depends_on_the_choice(choice: str, names: set[str]) -> None:
    """A list has the roots of all three add codes, or those of the plain one (A12)."""
    cluster = driver({AmbiguityID.A12: choice})
    cluster.write("N1", "System", "x")
    add(cluster)
    add(cluster, "Software", ADD_64)
    add(cluster, "System", ADD_32)

    assert listed(cluster) == names


@pytest.mark.rule("CKPT-ADD-REGISTRY")
@pytest.mark.parametrize(
    ("choice", "caller", "copied"),
    [
        ("server-default-view", "32", "native"),
        ("caller-view", "32", "narrow"),
        ("caller-view", "64", "native"),
    ],
)
def test_plain_add_uses_native_or_caller_view(choice: str, caller: str | None, copied: str) -> None:
    """The plain code means the native view, or the view of a 32-bit caller (A13)."""
    cluster = driver({AmbiguityID.A13: choice})
    add(cluster, caller=caller)

    assert content(cluster) == copied


@pytest.mark.rule("CKPT-ADD-REGISTRY")
def test_unknown_caller_view_allows_either_root() -> None:
    """If the caller's view matters but was not recorded, either root may be added (A13)."""
    cluster = driver({AmbiguityID.A13: "caller-view"})
    roots = {
        entry.root
        for outcome in cluster.outcomes(ClusterResourceControl("A", ADD, KEY))
        for entry in outcome.state.resources[fold("A")].checkpoints.values()
    }

    assert roots == {("Software", "Acme"), ("Software", "Wow6432Node", "Acme")}


@pytest.mark.rule("CKPT-ADD-REGISTRY-32BIT")
@pytest.mark.parametrize(("choice", "answer"), [("same-as-plain", ADDED), ("refused", FAILS)])
def test_32bit_add_on_x86_is_plain_add_or_fails(choice: str, answer: set[Status]) -> None:
    """Without a second view, the 32-bit code acts as the plain one or is rejected (A14)."""
    cluster, wide = on_x86({AmbiguityID.A14: choice}), driver({AmbiguityID.A14: choice})

    assert add(cluster, code=ADD_32) == answer
    assert content(cluster) == ("native" if answer == ADDED else None)
    assert add(wide, code=ADD_32) == ADDED
    assert content(wide) == "narrow"


@pytest.mark.rule("CKPT-ADD-REGISTRY-64BIT")
def test_64bit_add_on_x86_uses_the_default_registry() -> None:
    """The 64-bit code means the default registry, which a 32-bit Windows has ([MS-CMRP])."""
    cluster = on_x86()

    assert add(cluster, code=ADD_64) == ADDED
    assert content(cluster) == "native"


@pytest.mark.parametrize(
    ("choice", "names"), [("list-unchanged", set[str]()), ("listed-without-copy", {"Software\\X"})]
)
def test_failed_add_leaves_nothing_or_entry_without_copy(choice: str, names: set[str]) -> None:
    """Adding a missing key leaves nothing, or a list entry without a copy (A41)."""
    cluster = driver({AmbiguityID.A41: choice})

    assert add(cluster, "Software\\X") == FAILS
    assert listed(cluster) == names
    assert cluster.copy("A", "Software\\X") is None
    assert add(cluster, "\\Software\\X") == FAILS
    assert listed(cluster) == names
