"""Test that any PowerShell script or batch file is recognized, and that other text is not."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.detection import read_contents
from clusckpt.importers.reader import FileContents
from clusckpt.importers.script_detection import script_language
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "scripts/as-saved"

POWERSHELL = [
    (DATA / "04-script-without-checkpoints.ps1").read_text(encoding="utf-8"),
    (TEST_DATA / "scripts/owner-and-checkpoint-changes/06-only-changes-owners.ps1").read_text(
        encoding="utf-8"
    ),
    "Restart-Service Spooler",
    "Log 'Starting'\nStart-Service a\nif (-not $?) { throw 'Failed' }\n",
    "Publish-Module -Name a\n\x1a",
    "function Install {\n  iisreset\n}\n",
    "$possible_owners = 'N1'\nSet-ClusterOwnerNode Billing $possible_owners\n",
    "set-clusterownernode billing n1,n2",
    "FailoverClusters\\Move-ClusterResource Billing G1",
    "(Get-ClusterResource Billing).Name = 'Payroll'",
    "$name = 'a'\nnet stop $name\niisreset\nexit 0\n",
    "[CmdletBinding()]\nparam(\n  [string]$Name\n)\n",
    "<#\n.EXAMPLE\nPS C:\\> .\\a.ps1\nName  State\n----  -----\nA     Online\n#>\nGet-Date\n",
    "$all = @'\nName,OwnerGroup,ResourceType\nA,G,T\n'@\nWrite-Output $all\n",
    ". .\\common.ps1\n",
    '& "$PSScriptRoot\\step2.ps1"\n',
    ".\\step2.ps1 -Force\n",
    "#Requires -Version 5\nGet-ClusterCheckpoint | Out-File a.txt\nStart-ClusterGroup G1\n",
    "try {\n  Stop-Service a\n}\ncatch {\n  throw\n}\n",
    "Install the role:\n\n```powershell\nAdd-ClusterServerRole -Name A\n```\n\nThat is all.\n",
]
BATCH = [
    "@echo off\r\nnet stop Spooler\r\n",
    "REM Install\nset NAME=a\nsc create %NAME% binPath= a.exe\n",
    "cluster res Billing /addowner:N1",
    "cluster res Billing /listowners\ncluster group G1 /online\n",
    "call step2.cmd\n",
    "setup.exe /quiet\n",
]
OTHER = [
    "Dear all,\nplease restart the service tonight.\nUse this:\nRestart-Service a\nThanks\n",
    "Set-up notes\nAdd-on licences\n",
    "import os\n\ndef main():\n    print(os.name)\n",
    "#!/bin/sh\nname=a\necho $name\n",
    "<?php\n$name = 'a';\necho $name;\n",
    "#!/bin/sh\nset a=1\n",
    "Get-ClusterGroup\nGet-ClusterResource\nBilling Online G2\n",
    "[section]\nname=a\n",
    "a,b\n1,2\n",
    "# Notes\n\n- one\n- two\n",
]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("text", POWERSHELL + BATCH)
def test_script_is_recognized_by_its_contents(text: str, encoding: str) -> None:
    """A script needs no checkpoint command, no cluster command and no extension."""
    contents = FileContents("a.txt", text.encode(encoding))

    assert script_language(contents) == ("batch" if text in BATCH else "powershell")
    read_contents(contents)


@pytest.mark.parametrize("name", ["a.ps1", "A.CMD", "a.bat"])
def test_extension_identifies_a_script_without_typical_statements(name: str) -> None:
    """The extension decides only if the contents match no format."""
    assert read_contents(FileContents(name, b"iisreset\n")).resources == ()
    assert read_contents(FileContents(name, b"Get-ClusterCheckpoint\n")).resources == ()


@pytest.mark.parametrize("text", OTHER)
def test_other_text_is_rejected(text: str) -> None:
    """Prose and other languages are not scripts."""
    with pytest.raises(UnusableInput, match="unrecognized file format"):
        read_contents(FileContents("a.txt", text.encode()))


@pytest.mark.long
@pytest.mark.parametrize("width", [200, 1])
def test_oversized_script_is_not_known(width: int) -> None:
    """A script past the size limit blocks a clean verdict. Long lines are faster to read."""
    line = b"Start-Service " + b"a" * width + b"\n"
    (part,) = read_contents(FileContents("a", line * (1_120_000 // len(line)))).unread

    assert part.decides
    assert part.reason == "the script is larger than 1048576 bytes"
