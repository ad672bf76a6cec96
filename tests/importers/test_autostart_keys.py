"""Autostart keys in any position. The samples are model-labelled."""

import pytest

from tests.support.importers.reviews import TWO_SERVICES, review, reviewed
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "scripts/autostart"
PARENT = r"HKLM:\Software\Microsoft\Windows\CurrentVersion"
RUN = rf"{PARENT}\Run"
NATIVE = RUN.replace(":", "")
WINLOGON = r"HKLM:\Software\Microsoft\Windows NT\CurrentVersion\Winlogon"
SAVE = "function Save($Key, $Entry) { New-ItemProperty -Path $Key -Name $Entry -Value 1 }"


@pytest.mark.parametrize(
    ("name", "status"), [("run-once-as-argument.ps1", 3), ("property-name.ps1", 0)]
)
def test_sample(name, status):
    assert review(TWO_SERVICES, DATA / name)[0] == status


@pytest.mark.parametrize(
    "key",
    [
        *(f"'{RUN}{end}'" for end in ("", "\\", "Once", r"OnceEx\1", "Services", "ServicesOnce")),
        RUN.upper(),
        f"\u2018{RUN}\u2019",
        RUN.replace("\\", "/"),
        RUN.replace("\\", "\\\\"),
        RUN.replace("HKLM:", "Registry::HKEY_CURRENT_USER"),
        RUN.replace("Microsoft", r"Wow6432Node\Microsoft"),
        rf"{PARENT}\Policies\Explorer\Run",
        rf"{PARENT}\Uninstall\..\Run",
        rf"{PARENT}\Ru?",
        rf'"{PARENT}\R`un"',
        rf"('{PARENT}\R' + 'un')",
        rf"('{PARENT}\{{0}}' -f 'Run')",
        f"(Join-Path {PARENT} Run)",
        r"('HKLM:\Software\Microsoft\Windows', 'CurrentVersion', 'Run' -join '\')",
        r'"$root\RunOnce"',
        f"'{WINLOGON}' Userinit",
        r"HKLM:\System\CurrentControlSet\Services\Fax ImagePath",
        r"'HKLM:\Software\Microsoft\Active Setup\Installed Components\A'",
        r"'C:\ProgramData\Microsoft\Windows\Start Menu\Programs\StartUp'",
    ],
)
def test_autostart_key_in_any_spelling(tmp_path, key):
    assert reviewed(tmp_path, f"{SAVE}\nSave {key}") == (3, [2])


@pytest.mark.parametrize(
    ("code", "line"),
    [
        (f"function Set-Next($Key = '{RUN}') {{ Save $Key }}", 2),
        (f"'{RUN}' | ForEach-Object {{ Save $_ }}", 2),
        (f"foreach ($key in 'HKLM:\\A', '{RUN}') {{ Save $key }}", 2),
        (f"$all = @{{\n  Next = '{RUN}'\n}}\nSave $all.Next", 3),
        (f"function Get-Key {{ return '{RUN}' }}", 2),
        (f"$key = @'\n{RUN}\n'@", 3),
        (f"Push-Location {RUN}\nSave .", 2),
        (f"$base = '{PARENT}'\nSave \"$base\\Run\"", 3),
        (f"$base = '{PARENT}'\nSave \"${{base}}\\Run\"", 3),
        (f"Save ('{PARENT}' +\n  '\\Run')", 3),
        (f"Save `\n  '{RUN}'", 3),
        (f"Save '#' '{RUN}'", 2),
        (f"Save '<#'\nSave {RUN} # #>", 3),
        (f"Save a<#b\nSave {RUN}", 3),
        (f"Save '; Test-Path ' {RUN}", 2),
        (f"Test-Path ($key = '{RUN}')", 2),
        (f"Write-Host \"$(Save '{RUN}')\"", 2),
        (f"if (Test-Path {RUN}) {{ Save {RUN} }}", 2),
        (f"Get-ItemProperty {RUN} | ForEach-Object {{ Save $_.PSPath }}", 2),
        (f"Get-ItemProperty {RUN} -OutVariable found\nSave $found.PSPath", 2),
        (f"Save (Get-ItemProperty {RUN}).PSPath", 2),
    ],
)
def test_autostart_key_in_any_position(tmp_path, code, line):
    status, lines = reviewed(tmp_path, f"{SAVE}\n{code}")

    assert status == 3
    assert line in lines


@pytest.mark.parametrize(
    "code",
    [
        f"# Do not use {RUN}",
        f"<#\n{RUN}\n#>",
        f"Save HKLM:\\Software\\Litware # not {RUN}",
        f"Save {RUN} # clusckpt: harmless",
        f"if (Test-Path '{RUN}') {{ Remove-ItemProperty '{RUN}' Old }}",
        f"Write-Host 'Nothing is added to {RUN}'",
        f"Add-ClusterCheckpoint -ResourceName Fax -RegistryCheckpoint '{RUN[6:]}'",
        r"Save HKLM:\Software\Litware\Run; $folder = 'C:\Litware\Run'; $mode = 'Run'",
        rf"Save {PARENT}\Uninstall\Litware Run",
        f"Save {PARENT} 'You can run it now'",
        r"$os = gp 'HKLM:\Software\Microsoft\Windows NT\CurrentVersion'; $mode = 'Run'",
        f"Save '{WINLOGON}' AutoAdminLogon",
        "$runOnce = $true; $imagePath = 'D:\\a.iso'; foreach ($profile in 1, 2) { $profile }",
    ],
)
def test_ordinary_script_passes(tmp_path, code):
    assert reviewed(tmp_path, f"{SAVE}\n{code}") == (0, [])


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (f'call :save "{NATIVE}"', (3, [2])),
        (f"for %%k in ({NATIVE}) do reg add %%k /v a /d 1", (3, [2])),
        (f"call :save {NATIVE} & rem clusckpt: harmless", (0, [])),
        (f"rem {NATIVE}", (0, [])),
        (f"reg query {NATIVE}", (0, [])),
        (f"reg delete {NATIVE} /v a /f", (0, [])),
    ],
)
def test_batch_file(tmp_path, line, expected):
    text = f"@echo off\n{line}\ngoto :eof\n:save\nreg add %1 /v a /d 1"

    assert reviewed(tmp_path, text, "a.cmd") == expected


def test_only_the_code_of_a_guide_counts(tmp_path):
    guide = f"# Setup\n\nThis does not use {RUN} at all.\n\n```powershell\n{SAVE}\nSave KEY\n```"

    assert reviewed(tmp_path, guide, "a.md") == (0, [])
    assert reviewed(tmp_path, guide.replace("KEY", RUN), "a.md") == (3, [7])


@pytest.mark.parametrize("end", ["\r", "\r\n"], ids=["cr", "crlf"])
def test_other_line_ends(tmp_path, end):
    path = tmp_path / "a.ps1"
    path.write_bytes(end.join([SAVE, "# The next step", f"Save {RUN}", ""]).encode("utf-16"))

    assert review(TWO_SERVICES, path)[0] == 3
