"""Test that the output of the commands that we recommend is read completely.

Real PowerShell formats the output at 80 columns. The cmdlets are replaced by functions that return
objects with the documented properties.
"""

import json
import subprocess

import pytest

from clusckpt.design.review.inputs.merging import WHOSE
from clusckpt.design.review.missing_input import EXPORT_DATABASE
from clusckpt.importers.detection import read_facts
from clusckpt.importers.powershell.columns import LIST_CHECKPOINTS, LIST_OWNERS
from tests.support.commands import run
from tests.support.importers.reviews import DESIGN, MESSAGE, review, saved
from tests.support.samples import TEST_DATA
from tests.support.suite.programs import program

KEY = r"Software\Microsoft\Microsoft SQL Server\MSSQL15.A_LONG_INSTANCE_NAME\MSSQLServer\Parameters"
PROVIDER = "Microsoft Enhanced Cryptographic Provider v1.0"
NODES = tuple(f"NODE{number}" for number in range(1, 9))
CMDLETS = f"""
function Get-ClusterCheckpoint {{
    [pscustomobject] @{{ Resource = 'SQL Server (A)'; Name = '{KEY}' }}
    [pscustomobject] @{{ Resource = 'Cluster Name'; Name = '{PROVIDER}'; Type = 1; Key = 'b5a5' }}
}}
function Get-ClusterResource {{ }}
function Get-ClusterOwnerNode {{
    [pscustomobject] @{{ ClusterObject = 'SQL Server (A)'; OwnerNodes = '{"','".join(NODES)}' }}
}}
function Get-WinEvent {{
    [pscustomobject] @{{
        TimeCreated = '1/24/2018 11:33:00 AM'
        ProviderName = 'Microsoft-Windows-FailoverClustering'
        Id = 1024
        Message = "{MESSAGE.replace("SOFTWARE" + chr(92) + "Acme", KEY)}"
    }}
}}
"""


def advised(cmdlet):
    """Return the commands that begin with a cmdlet in an inconclusive result of `explain`."""
    answer = json.loads(run("explain", "--then", "failover", "--format", "json").stdout)
    commands = (command for step in answer["now"] for command in step["commands"])
    return [command for command in commands if command.startswith(cmdlet)]


def transcript(folder, command):
    """Run a command, and return the facts of its output, copied together with the command."""
    pwsh = program("pwsh")
    script = saved(folder, f"{CMDLETS}\n{command} | Out-String -Width 80", name="run.ps1")
    done = subprocess.run(  # noqa: S603 - our own script
        [pwsh, "-NoProfile", "-NonInteractive", "-Command", f". '{script}'"],
        capture_output=True,
        check=True,
        text=True,
    )
    facts = read_facts(saved(folder, f"PS C:\\> {command}\n{done.stdout}PS C:\\> ", "utf-16"))
    assert facts.unread == ()
    return facts


@pytest.mark.long
def test_checkpoint_lists_are_read_as_complete(tmp_path):
    """Both kinds are complete, although the first row has no Type and Key."""
    commands = advised("Get-ClusterCheckpoint")
    assert commands
    for command in (LIST_CHECKPOINTS, *commands):
        facts = transcript(tmp_path, command)

        registry, crypto = facts.resources
        assert [entry.key for entry in registry.registry_checkpoints] == [KEY]
        assert crypto.crypto_checkpoints == (f"1\\{PROVIDER}\\b5a5",)
        assert len(facts.whole) == 2


@pytest.mark.long(keep=["command0"])
@pytest.mark.parametrize("command", [LIST_OWNERS, WHOSE.partition("command: ")[2]])
def test_long_owner_list_is_read_completely(tmp_path, command):
    """PowerShell prints only four items of a list by default."""
    (resource,) = transcript(tmp_path, command).resources

    assert resource.possible_owners == NODES


def test_event_output_gives_resource_and_full_key(tmp_path):
    commands = advised("Get-WinEvent")
    assert commands
    for command in commands:
        (sighting,) = transcript(tmp_path, command).sightings

        assert (sighting.resource, sighting.about) == ("App Service", KEY)


@pytest.mark.parametrize("separator", [" :", ":"])
def test_no_events_error_is_accepted(tmp_path, separator):
    """On a healthy cluster Get-WinEvent prints an error, in PowerShell 5.1 and 7."""
    text = (
        "PS C:\\> Get-WinEvent -FilterHashtable @{LogName='System'; Id=1024,1121}\n"
        f"Get-WinEvent{separator} No events were found that match the specified "
        "selection criteria.\n"
        "    + CategoryInfo          : ObjectNotFound: (:) [Get-WinEvent], Exception\n"
    )

    status, _, unreadable = review(DESIGN, saved(tmp_path, text))

    assert (status, unreadable) == (0, [])


def test_localized_no_events_error_is_accepted(tmp_path):
    """The identifier of the error is not localised."""
    text = (
        "Get-WinEvent : Es wurden keine Ereignisse gefunden.\n"
        "    + FullyQualifiedErrorId : NoMatchingEventsFound,Microsoft.PowerShell.Commands\n"
    )

    assert review(DESIGN, saved(tmp_path, text))[0] == 0


def test_database_export_gives_every_list():
    """The export of the key that the advice names has every list."""
    facts = read_facts(TEST_DATA / "cluster-output/exports/sql-key-management/cluster.reg")

    assert EXPORT_DATABASE.startswith("reg.exe export HKLM\\Cluster ")
    assert (facts.unread, facts.every_resource, len(facts.whole)) == ((), True, 2)
