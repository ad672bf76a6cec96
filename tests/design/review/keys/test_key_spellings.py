"""No spelling of a key hides a collision. The expected results are model-labelled."""

import random

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.cli.explain import parse_key_option
from clusckpt.design.review import read_design, review_design
from clusckpt.design.review.inputs.pseudonyms import with_pseudonyms
from clusckpt.explain.facts import Names
from clusckpt.explain.topology import locate
from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.doubtful_keys import doubt_about
from clusckpt.files.keys.written_keys import are_plain, read_key
from clusckpt.files.pseudonyms import Pseudonyms
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.samples import TEST_DATA

DESIGNS = TEST_DATA / "designs/spellings-and-mistakes"

UNAMBIGUOUS = (
    r"HKLM\{}",
    r"hklm:\{}",
    "HKLM:{}",
    r"HKEY_LOCAL_MACHINE\{}",
    r"Computer\HKEY_LOCAL_MACHINE\{}",
    r"Ordinateur\HKEY_LOCAL_MACHINE\{}",
    r"Equipo\HKEY_LOCAL_MACHINE\{}",
    r"My Computer\HKEY_LOCAL_MACHINE\{}",
    "\u8ba1\u7b97\u673a\\HKEY_LOCAL_MACHINE\\{}",
    r"\\NODE\HKLM\{}",
    r"Registry::HKLM\{}",
    r"Microsoft.PowerShell.Core\Registry::HKEY_LOCAL_MACHINE\{}",
    r"[HKEY_LOCAL_MACHINE\{}]",
    r"\REGISTRY\MACHINE\{}",
)
OTHER_FORMS = (
    *(r"HKLM64\{}", r"HKLM32\{}", r"MACHINE\{}", r"HKML\{}", r"HKEY_LOCAL_MACHNE\{}", "HKLM {}"),
    *(r"HKCU\{}", r"\{}", "{}\\", "[{}]", "({})", "<{}>", '"{}"', "'{}'", "\u201c{}\u201d", "`{}`"),
    *(" {}", "{} ", "{}\u00a0", "\ufeff{}", "{}\u200b", "{}\t", "{},", "{}.", "{};", r".\{}"),
    *(r"{}\*", "{}*", r"{}\...", r"$root\{}", "Path={}", "key: {}", "- {}", "{} (32-bit)"),
)
REPLACEMENTS = (
    *(("\\", new) for new in ("/", "\\\\", " \\ ", "\\\u200b", "\uff3c", "\u00a5", " > ")),
    *(("Software\\", new) for new in ("", "Sofware\\", "S\u043eftware\\", "Software", "%ROOT%\\")),
    *(("Acme", new) for new in ("%VENDOR%", "$vendor", "${vendor}", "Ac*", "Acm?", "<Vendor>")),
    *(("Acme", new) for new in ("Ac\u00adme", "Ac$rest", "{{ vendor }}", "$($x.Name)", "ACME")),
    *(("Acme", "\u0410cme"), (" ", "\u00a0"), (" ", "  "), ("-", "\u2013")),
    *(
        ("System\\", ""),
        ("System\\CurrentControlSet\\", ""),
        ("CurrentControlSet", "ControlSet001"),
    ),
)
COLLIDING = (
    (r"Software\Acme", r"Software\Acme"),
    (r"Software\Acme", r"Software\Acme\Billing"),
    (r"Software\Acme\Pay-roll 2\Data", r"Software\Acme\Pay-roll 2"),
    (r"System\CurrentControlSet\Services\Acme\Parameters",) * 2,
)


def design(*keys: str | RegistryCheckpoint) -> Cluster:
    """Return a design with one resource for each key, all on the same two nodes."""
    entries = [RegistryCheckpoint(key) if isinstance(key, str) else key for key in keys]
    resources = tuple(
        Resource(f"R{n}", f"G{n}", possible_owners=("N1", "N2"), registry_checkpoints=(entry,))
        for n, entry in enumerate(entries)
    )
    groups = tuple(Group(resource.group, "N1") for resource in resources)
    return Cluster(CLUSTER_FORMAT, ("N1", "N2"), groups, resources)


def status(*keys: str | RegistryCheckpoint) -> int:
    """Return the exit status of a review."""
    try:
        return clusckpt.review(design(*keys)).status
    except UnusableInput:
        return 2


@pytest.mark.parametrize("form", UNAMBIGUOUS)
def test_unambiguous_prefix_is_removed(form: str) -> None:
    """Designs, required keys and `explain --key` read the same spellings."""
    key = r"Software\Acme"
    written = form.format(key)
    cluster = design(key)
    needing = replace(cluster.resources[0], required_keys=(RegistryCheckpoint(written),))

    assert read_key(written) == (key, None)
    assert parse_key_option(written) == key
    assert status(key, written) == 1
    assert not clusckpt.review(replace(cluster, resources=(needing,))).advice


@pytest.mark.parametrize("key", [r"Acme\HKLM\Settings", r"Acme\HKEY_LOCAL_MACHINE\Settings"])
def test_a_key_that_contains_the_name_of_the_hive_is_kept_whole(key: str) -> None:
    """It is not the key `Settings`, and its first component makes it doubtful."""
    assert read_key(key) == (key, None)
    assert [advice.id for advice in clusckpt.review(design(key)).advice] == ["doubtful-key"]


@pytest.mark.parametrize("hive", ["HKCU", "HKEY_USERS", "hkcu:"])
def test_another_hive_is_not_the_name_of_a_computer(hive: str) -> None:
    assert "in another hive" in read_key(rf"{hive}\HKLM\Software\Acme").fault.came


@pytest.mark.parametrize("computer", ["Ordinateur", "PC"])
@pytest.mark.parametrize("key", [r"Sofware\Acme", "Acme", "Software/Acme", r"%ROOT%\Acme"])
def test_a_doubtful_key_after_a_computer_name_does_not_pass(computer: str, key: str) -> None:
    assert status(r"Software\Acme", rf"{computer}\HKEY_LOCAL_MACHINE\{key}") == 3


@pytest.mark.parametrize("joint", [", ", ";", " and ", " HKLM\\"])
def test_two_keys_in_one_entry_do_not_pass(joint: str) -> None:
    """Either of them may be the one that collides."""
    both = joint.join((r"Software\Acme", r"Software\Birch"))

    assert [status(key, both) for key in (r"Software\Acme", r"Software\Birch")] == [3, 3]


def test_respelling_never_passes() -> None:
    """Single respellings, and random combinations on both keys, never give status 0."""
    chosen = random.Random(0)  # noqa: S311 - the test must be repeatable
    forms = (*UNAMBIGUOUS, *OTHER_FORMS)
    pairs = [(key, form.format(other)) for key, other in COLLIDING for form in forms]
    pairs += [(key, other.replace(*change)) for key, other in COLLIDING for change in REPLACEMENTS]

    def respelled(key: str) -> str:
        return chosen.choice(forms).format(key.replace(*chosen.choice(REPLACEMENTS)))

    for key, other in chosen.choices(COLLIDING, k=300):
        pairs.append((respelled(key) if chosen.random() < 0.3 else key, respelled(other)))

    assert [pair for pair in pairs if status(*pair) == 0] == []
    for _, key in pairs:
        if are_plain([RegistryCheckpoint(key)]):
            assert (read_key(key), doubt_about(key)) == ((key, None), None)


@pytest.mark.parametrize("name", ["key-regedit-address-bar", "key-registry-provider", "wow64-link"])
def test_sample_collides(name: str) -> None:
    """The collision is found, and its witness runs."""
    document = clusckpt.review(DESIGNS / f"{name}.yaml", witness=True)

    assert document.status == 1
    assert document.findings[0].witness is not None


@pytest.mark.parametrize(
    ("name", "cause"),
    [("key-forward-slashes", "forward slash"), ("key-misspelt-software", "Sofware")],
)
def test_doubtful_sample_is_inconclusive(name: str, cause: str) -> None:
    """The warning names the cause, and the open question names the correction."""
    path = DESIGNS / f"{name}.yaml"
    document = clusckpt.review(path)

    assert (document.status, document.free) == (3, ())
    assert cause in document.advice[0].places[0]
    assert r'means "Software\Acme\Billing"' in document.not_known[0].missing
    hidden = review_design(with_pseudonyms(read_design([path]), Pseudonyms()))
    assert hidden.status == 3
    assert "Billing" not in hidden.not_known[0].missing


@pytest.mark.parametrize(
    ("name", "cause"), [("key-hkcu", "another hive"), ("key-double-quoted", r"\\P is an escape")]
)
def test_sample_is_rejected(name: str, cause: str) -> None:
    """The error names the cause."""
    with pytest.raises(UnusableInput, match=cause):
        clusckpt.review(DESIGNS / f"{name}.yaml")


@pytest.mark.parametrize(
    "keys",
    [
        ("A", "B"),
        ("A", r"Software\A"),
        (r"Acme\One", r"Acme\Two"),
        ("Software/Acme", r"Software\Birch"),
        (r"Software\Acme\*", r"Software\Acme2"),
    ],
)
def test_harmless_doubt_keeps_the_status(keys: tuple[str, str]) -> None:
    """A doubtful key matters only if its correction collides."""
    assert status(*keys) == 0


@pytest.mark.parametrize(
    "key",
    [
        "A",
        r"SYSTEM\CurrentControlSet\Services\MSSQL$FIN\Parameters",
        r"Software\Classes\*\shell",
        r"Software\Apple Inc.",
        r"Software\Bob's Tools\.NET",
        r"Software\HKLM\x",
        "Software\\M\u00fcller",
    ],
)
def test_real_key_is_not_doubtful(key: str) -> None:
    """Unusual but real names get no warning."""
    assert (read_key(key), doubt_about(key)) == ((key, None), None)


@pytest.mark.parametrize(
    ("link", "target"),
    [
        (r"Wow6432Node\Classes\CLSID", r"Classes\Wow6432Node\CLSID"),
        (r"Classes\Wow6432Node\AppId", r"Classes\AppId"),
        (r"Classes\Wow6432Node\PROTOCOLS", r"Classes\PROTOCOLS"),
        (r"Wow6432Node\Classes\Typelib", r"Classes\TypeLib"),
    ],
)
def test_wow64_link_and_target_are_one_key(link: str, target: str) -> None:
    """A link and its target are one key on x64, in a review and in a diagnosis."""
    link, target = rf"Software\{link}\X", rf"Software\{target}\X"

    assert status(link, rf"{target}\Y") == status(rf"{link}\Y", target) == 1
    assert status(link, f"{target}2") == 0
    assert clusckpt.review(replace(design(link, target), platform="x86")).status == 0
    assert locate(Names(key=link), design(target)).listed
    assert locate(Names(key=target), design(link)).listed


def test_single_spelling_keeps_its_root() -> None:
    """Fingerprints depend on the roots, so a link is resolved only where it hides an overlap."""
    entry = RegistryCheckpoint(r"Software\Classes\CLSID\X", "32")

    assert clusckpt.review(design(entry, entry)).findings[0].roots == (
        r"Software\Wow6432Node\Classes\CLSID\X",
    )


def test_group_on_impossible_owner() -> None:
    """The pair is undecided, and the report does not claim that it loses no data."""
    document = clusckpt.review(DESIGNS / "owner-not-possible.yaml")

    assert (document.status, document.findings, document.free) == (3, (), ())
    assert [advice.id for advice in document.advice] == ["owner-not-possible"]
    assert 'not a possible owner of "B"' in document.undecided[0].reason


def test_impossible_owner_without_overlap_only_warns() -> None:
    """The placement does not matter to keys that do not overlap."""
    cluster = design(r"Software\Acme", r"Software\Birch")
    first, second = cluster.resources
    resources = (first, replace(second, possible_owners=("N2",)))
    document = clusckpt.review(replace(cluster, resources=resources))

    assert (document.status, document.free) == (0, ("R0", "R1"))
    assert [advice.id for advice in document.advice] == ["owner-not-possible"]
