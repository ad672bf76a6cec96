"""Test the reader for cluster.exe commands, which must not guess at undocumented output."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.cluster_exe import CLUSTER_EXE
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts, Unread
from clusckpt.importers.reader import FileContents
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from tests.support.messages import assert_facts

ADDED = r'cluster res "SQL Server" /addcheckpoints:"Software\A"'


def read(text: str) -> Facts:
    """Read the commands in a text."""
    contents = FileContents("a.txt", text.encode())

    assert CLUSTER_EXE.recognises(contents)
    return CLUSTER_EXE.read(contents)


def of_sql(*keys: str, containers: tuple[str, ...] = ()) -> ResourceFacts:
    """Return the facts about the resource that these tests use."""
    return ResourceFacts(
        "SQL Server",
        registry_checkpoints=tuple(map(RegistryCheckpoint, keys)),
        crypto_checkpoints=containers,
        views_known=not keys,
    )


@pytest.mark.parametrize(
    "command",
    [
        ADDED,
        r'  @CLUSTER.EXE resource "SQL Server" /AddCheck:Software\A',
        r'C:\>cluster . res "SQL Server" /addcheck: "Software\A" >nul',
        r'PS C:\> cluster /cluster:. res "SQL Server" /addcheckpoints:"Software\A"',
        r'"C:\Program Files\x\cluster.exe" res "SQL Server" /addcheck:"Software\A" && echo done',
    ],
)
def test_documented_syntax_variants_are_read(command: str) -> None:
    """Prompts, paths, short forms and quotes are those of the documented syntax."""
    assert read(command).resources == (of_sql(r"Software\A"),)


def test_commands_are_applied_in_order() -> None:
    """Commands are applied in order, regardless of the text between them."""
    text = (
        f"echo Checkpoints\r\n{ADDED},Software\\B\r\nnet stop x\r\n"
        'cluster CLU1 res "sql server" /removecheck:"software\\a"\r\n'
        'cluster res "SQL Server" /addcryptocheckpoints:"1\\Provider\\Key","1\\Provider\\Other"\r\n'
        'cluster res "SQL Server" /removecryptocheck:"1\\Provider\\Other"\r\n'
    )

    assert read(text) == Facts(
        cluster="CLU1", resources=(of_sql(r"Software\B", containers=(r"1\Provider\Key",)),)
    )


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        (
            'cluster res "SQL Server" /checkpoints',
            "the output format of this command is undocumented",
        ),
        ("cluster resource /Checkpoint", "the output format of this command is undocumented"),
        ('cluster res "X" /addcheck:%KEY%', "the command contains a variable"),
        ("cluster res /addcheck:Software\\A", "the command names no resource"),
        ('cluster res "" /addcheck:Software\\A', "the command names no resource"),
        ('cluster res "X" /addcheck:', "the command names no checkpoint"),
        ("cluster res X /addcheck:Software\\A B", "the argument has spaces outside quotes"),
        (
            'cluster res X /addcheck:"Software\\A,B"',
            "the argument has commas or other text outside quotes",
        ),
        ('cluster res X /addcheck:"Software\\A', "the command has an unclosed quote"),
        ("cluster C2 res X /addcheck:Software\\A", 'the command targets a cluster other than "C1"'),
        (
            "cluster res X /addcryptocheck:RSA\\P\\K",
            (
                r'invalid crypto checkpoint "RSA\P\K"; expected Type\Name\Key with a decimal '
                r"provider type (CKPT-ADD-CRYPTO) (for example, 1\Microsoft Base Cryptographic "
                r"Provider v1.0\MyKey; Name may be empty)"
            ),
        ),
    ],
)
def test_ambiguous_commands_are_reported(command: str, reason: str) -> None:
    """A command whose effect cannot be determined from its own text is reported."""
    first = r'cluster C1 res "SQL Server" /addcheck:Software\A'

    assert read(f"{first}\n{command}\n") == Facts(
        cluster="C1", resources=(of_sql(r"Software\A"),), unread=(Unread(2, command, reason),)
    )


@pytest.mark.parametrize(
    "text",
    [
        "",
        "cluster res X /online",
        "echo cluster res X /check",
        "cluster.exe",
        "res /check",
        "cluster res X /check\nPS C:\\>Get-ClusterNode",
    ],
)
def test_other_commands_and_prose_are_not_recognized(text: str) -> None:
    assert not CLUSTER_EXE.recognises(FileContents("a.txt", f"rem\n{text}".encode()))


def test_listing_without_commands_is_rejected() -> None:
    """The error suggests another way to collect the same facts."""
    with pytest.raises(UnusableInput) as refused:
        read("C:\\>cluster res /checkpoints\n\nListing\n")

    assert_facts(
        str(refused.value),
        "a.txt:1:",
        "no usable data",
        "undocumented",
        "cluster.exe",
        "add checkpoints",
    )
    assert refused.value.advice.endswith(r" reg.exe export HKLM\Cluster cluster.reg")


def test_listing_and_edit_in_one_transcript_are_both_read() -> None:
    """A transcript that lists resources and adds a checkpoint gives both facts."""
    table = (
        "Resource             Group                Node            Status\n"
        "-------------------- -------------------- --------------- ------\n"
        "SQL Server           SQL                  N1              Online\n"
    )
    facts = read(f"C:\\>cluster res\n\n{table}\nC:\\>{ADDED}\n")

    assert facts == Facts(
        groups=(GroupFacts("SQL", owner="N1"),),
        resources=(ResourceFacts("SQL Server", group="SQL", online=True), of_sql(r"Software\A")),
        every_resource=True,
    )


def test_typographic_quotes_are_accepted() -> None:
    command = ADDED.replace('res "', "res \u201c").replace('r" /', "r\u201d /")

    assert command != ADDED
    assert read(command).resources == (of_sql(r"Software\A"),)
