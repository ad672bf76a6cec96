"""Run the set-ups of "Log an application" in real processes, and kill some while they write.

A JSON file is the registry: each key has its values as a type and data. Each process starts with
what the last one left, as after a restore.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

import clusckpt
from tests.support.programs import program

GUIDE = Path(__file__).parents[2] / "docs" / "how-to" / "log-an-application.md"
HEADER = Path(__file__).parents[1] / "data" / "instances" / "loggers" / "header.jsonl"
KEY = "Software\\Litware"

WINREG = r"""
import json, logging, subprocess, sys, types
from contextlib import nullcontext
from pathlib import Path

logging.basicConfig(level=logging.CRITICAL)  # The application has configured its own logging.
registry = Path("registry.json")
stored = json.loads(registry.read_text())
save = lambda: registry.write_text(json.dumps(stored, default=list))
subkeys = lambda key: [path for path in stored if path.rpartition("\\")[0] == key]
below = lambda key, name: f"{key}\\{name}" if key else name


class Key(str, nullcontext):
    enter_result, Close = None, lambda key: None


def existing(items, name):
    if name not in items:
        error = FileNotFoundError()
        error.winerror = 2
        raise error
    return name


def enum_value(key, index):
    name, (kind, data) = [*stored[key].items()][index]
    return name, (bytes(data) or None) if kind in (0, 3) else data, kind


def create_key(key, name):
    stored.setdefault(below(key, name), {})
    save()
    return Key(below(key, name))


winreg = sys.modules["winreg"] = types.ModuleType("winreg")
vars(winreg).update(
    HKEY_LOCAL_MACHINE="",
    **dict(REG_SZ=1, REG_EXPAND_SZ=2, REG_BINARY=3, REG_DWORD=4, REG_MULTI_SZ=7, REG_QWORD=11),
    OpenKey=lambda key, name: Key(existing(stored, below(key, name))),
    CreateKey=create_key,
    QueryInfoKey=lambda key: (len(subkeys(key)), len(stored[key]), 0),
    EnumKey=lambda key, index: subkeys(key)[index].rpartition("\\")[2],
    EnumValue=enum_value,
    SetValueEx=lambda key, name, _, kind, data: (stored[key].update({name: [kind, data]}), save()),
    DeleteValue=lambda key, name: (stored[key].pop(existing(stored[key], name)), save()),
    DeleteKey=lambda key, name: (stored.pop(existing(stored, below(key, name))), save()),
)
subprocess.check_output = lambda command, text: "Online N1\n" if "Get-" in command[-1] else ""


def write(name, value, fault):
    try:
        with logged("RegSetValueEx", key=KEY, name=name, value=value):
            if fault == "denied":
                error = PermissionError()
                error.winerror = 5
                raise error
            if fault != "killed before":
                winreg.SetValueEx(KEY, name, 0, winreg.REG_DWORD, value)
            if fault == "raises":
                raise TimeoutError
            if fault.startswith("killed"):
                print("writing", flush=True)
                input()
    except OSError:
        print("raised")
"""

CMDLETS = r"""
$stored = Get-Content -Raw registry.json | ConvertFrom-Json -AsHashtable
function Save { [IO.File]::WriteAllText("$PWD/registry.json", (ConvertTo-Json $stored -Depth 9)) }
class Key {
    [string] $Path
    [Collections.IDictionary] $All
    [string[]] GetValueNames() { return @($this.All[$this.Path].get_Keys()) }
    [Microsoft.Win32.RegistryValueKind] GetValueKind($name) {
        return $this.All[$this.Path][$name][0] -replace '^0$', '-1'
    }
    [object] GetValue($name, $default, [Microsoft.Win32.RegistryValueOptions] $options) {
        $kind, $data = $this.All[$this.Path][$name]
        if ($kind -in 0, 3) { return [byte[]] $data }
        if ($kind -eq 7) { return [string[]] $data }
        if ($kind -eq 4) { return [Convert]::ToInt32(([uint32] $data).ToString('x'), 16) }
        if ($kind -eq 11) { return [Convert]::ToInt64(([uint64] $data).ToString('x'), 16) }
        if ($kind -eq 2 -and $options -eq 'None') { return 'expanded' }
        return $data
    }
    [string[]] GetSubKeyNames() {
        $pattern = '^' + [regex]::Escape($this.Path) + '\\([^\\]+)$'
        return @($this.All.Keys) -match $pattern -replace $pattern, '$1'
    }
    [Key] OpenSubKey($name) { return @{ Path = $this.Path + "\$name"; All = $this.All } }
    Close() { }
}
function Test-Path($LiteralPath) { $stored.Contains($LiteralPath.Substring(6)) }
function Get-Item($LiteralPath) { [Key] @{ Path = $LiteralPath.Substring(6); All = $stored } }
function New-Item($Path) { $stored[$Path.Substring(6)] = @{}; Save }
function Set-ItemProperty($LiteralPath, $Name, $Value, [Microsoft.Win32.RegistryValueKind] $Type) {
    $stored[$LiteralPath.Substring(6)][$Name] = [int] $Type, $Value
    Save
}
function Remove-ItemProperty($LiteralPath, $Name) {
    $values = $stored[$LiteralPath.Substring(6)]
    if ($values.Contains($Name)) { $values.Remove($Name); Save }
    else { Write-Error -Exception ([Management.Automation.PSArgumentException]::new('no value')) }
}
function Remove-Item($LiteralPath) {
    if (Test-Path $LiteralPath) { $stored.Remove($LiteralPath.Substring(6)); Save }
    else { Microsoft.PowerShell.Management\Get-Item -LiteralPath missing }  # The real error.
}
enum ResourceState { Online = 2 }
function Get-ClusterResource { @{ State = [ResourceState]::Online; OwnerNode = 'N1' } }
function Move-ClusterGroup { }
function Write-Value($name, $value, $fault) {
    $block = {
        if ($fault -eq 'denied') { throw [UnauthorizedAccessException]::new() }
        if ($fault -ne 'killed before') { Set-ItemProperty "HKLM:\$key" $name $value DWord }
        if ($fault -eq 'raises') { Write-Error 'not a terminating error' }
        if ($fault -like 'killed*') { [Console]::WriteLine('writing'); [Console]::ReadLine() }
    }
    try { Invoke-Traced RegSetValueEx @{ key = $key; name = $name; value = $value } $block }
    catch { 'raised' }
}
"""


class _Application:
    """Runs the example of the guide, with more writes before its last line."""

    def __init__(self, language, folder):
        self.folder, self.is_python = folder, language == "python"
        self.runner = [sys.executable] if self.is_python else [program("pwsh"), "-NoProfile"]
        blocks = re.findall(f"(?s)```{language}.*?\n(.*?)```", GUIDE.read_text())
        self.set_up, self.example, self.other_lines, self.monitor = blocks
        self.registry = folder / "registry.json"
        self.restore({KEY: {"Lines": [4, 1]}})
        # The processes have one clock, so the order of their lines does not depend on their speed.
        (folder / "header.jsonl").write_text(HEADER.read_text().replace('"skew": 0.5, ', ""))

    def restore(self, keys):
        self.registry.write_text(json.dumps(keys))

    def run(self, node, *writes, more=""):
        """Return what the process printed. If it waits inside a write, kill it there."""
        call = "write({!r}, {}, {!r})" if self.is_python else "Write-Value {!r} {} {!r}"
        *start, stop = self.example.splitlines()
        calls = (call.format(*write) for write in writes)
        return self.execute(self.set_up.replace("N1", node), *start, *calls, more, stop)

    def execute(self, *code):
        script = self.folder / ("app.py" if self.is_python else "app.ps1")
        script.write_text("\n".join((WINREG if self.is_python else CMDLETS, *code)))
        with subprocess.Popen(  # noqa: S603 - our own guide
            [*self.runner, script],
            cwd=self.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            printed = []
            for line in process.stdout:
                printed.append(line.strip())
                if printed[-1] == "writing":
                    process.kill()
        assert (process.returncode == 0) == ("writing" not in printed)
        return printed

    def lines(self, node):
        return [*map(json.loads, (self.folder / f"{node}.jsonl").read_text().splitlines())]

    def check(self):
        logs = sorted(self.folder.glob("*.jsonl"))
        (trace,) = clusckpt.check(logs, strict=True, other_readings=False).traces
        assert trace.warnings == ()
        return trace.verdict


EACH_LANGUAGE = pytest.mark.parametrize("language", ["python", "powershell"])


@pytest.mark.gate_cases("python")
@EACH_LANGUAGE
def test_killed_processes_pass_and_a_lost_write_violates(language, tmp_path):
    app, n2 = _Application(language, tmp_path), tmp_path / "N2.jsonl"

    assert app.run("N1", ("A", 1, ""), ("B", 1, "killed after")) == ["writing"]
    assert app.run("N2", ("B", 2, "killed before")) == ["writing"]
    assert [next(iter(app.lines(node)[-1])) for node in ("N1", "N2")] == ["begin", "begin"]
    assert app.check() == "conforms"

    # The write during which N1 was killed has survived, so the one before it must have too.
    killed, (start, *rest) = n2.read_text(), app.lines("N2")
    del start["observed"]["registry"]["N2"][KEY]["A"]
    n2.write_text("\n".join(map(json.dumps, (start, *rest))))
    assert app.check() == "violates"

    n2.write_text(killed)
    assert app.run("N1", ("A", 2, "denied"), ("B", 3, "raises"), ("A", 3, "")) == ["raised"] * 2
    assert [line["returned"] for line in app.lines("N1") if "end" in line][-3:] == [5, "unknown", 0]

    stopped = json.loads(app.registry.read_text())[KEY]
    for restored, verdict in ((stopped, "conforms"), (stopped | {"A": [4, 1]}, "violates")):
        n2.write_text(killed)
        app.restore({KEY: restored})
        app.run("N2")
        assert app.check() == verdict


def test_python_threads_can_log_bytes(tmp_path):
    app = _Application("python", tmp_path)
    threads = """
from concurrent.futures import ThreadPoolExecutor

barrier = threading.Barrier(3)


def write_bytes(number):
    with logged("RegSetValueEx", key=KEY, name="Seal", value=bytes([number, 255])):
        barrier.wait()


list(ThreadPoolExecutor(3).map(write_bytes, range(3)))
"""
    app.run("N1", more=threads)
    for data, verdict in (([0, 255], "conforms"), ([2, 255], "conforms"), (None, "violates")):
        app.restore({KEY: {"Lines": [4, 2]} | ({"Seal": [3, data]} if data else {})})
        (tmp_path / "N2.jsonl").write_text("")
        app.run("N2")

        assert app.check() == verdict


VALUES = {
    "": ([1, "default"], "default"),
    "Text": ([1, "né"], "né"),
    "Large": ([4, 0x80000001], 0x80000001),
    "Total": ([11, 2**64 - 2], {"type": "REG_QWORD", "hex": "feffffffffffffff"}),
    "Path": ([2, "%T%"], {"type": "REG_EXPAND_SZ", "hex": "2500540025000000"}),
    "Seal": ([3, [0, 255]], {"type": "REG_BINARY", "hex": "00ff"}),
    "Byte": ([3, [7]], {"type": "REG_BINARY", "hex": "07"}),
    "No bytes": ([3, []], {"type": "REG_BINARY", "hex": ""}),
    "No type": ([0, [1]], {"type": "REG_NONE", "hex": "01"}),
    "Keys": ([7, ["a", "b"]], ["a", "b"]),
    "One name": ([7, ["a"]], ["a"]),
    "No names": ([7, []], []),
}
"""Each value as the mock has it, and as the header has it."""

WRITES = {
    "python": r"""
for name, kind, data in ("Raw", 3, b"\x01"), ("Top", 4, 0xFFFFFFFF), ("List", 7, ["x"]):
    with logged("RegSetValueEx", key=KEY, name=name, value=data):
        winreg.SetValueEx(key, name, 0, kind, data)
with suppress(FileNotFoundError), logged("RegDeleteTree", key=KEY + "\\Draft"):
    winreg.DeleteKey(key, "Draft")
log("Observe", observed=read_tree(KEY + "\\Draft"))
""",
    "powershell": r"""
foreach ($write in ('Raw', 3, [byte[]] 1), ('Top', 4, 0xFFFFFFFF), ('List', 7, @('x'))) {
    Invoke-Traced RegSetValueEx @{ key = $key; name = $write[0]; value = $write[2] } {
        $data = $write[2]
        if ($data -is [int]) { $data += 4GB }
        Set-ItemProperty "HKLM:\$key" $write[0] $data $write[1]
    }
}
try { Invoke-Traced RegDeleteTree @{ key = "$key\Draft" } { Remove-Item "HKLM:\$key\Draft" } }
catch [Management.Automation.ItemNotFoundException] { }
Write-Trace Observe @{ observed = Read-TraceTree "$key\Draft" }
""",
}
"""Values that need no conversion, and a deletion and a read of a key that does not exist."""


@EACH_LANGUAGE
def test_every_type_subkeys_and_deletions(language, tmp_path):
    app, header = _Application(language, tmp_path), tmp_path / "header.jsonl"
    mocked, written = (
        {KEY: {"Job": job}, f"{KEY}\\Empty": {}, f"{KEY}\\A": {}}
        | {f"{KEY}\\A\\B": {name: forms[index] for name, forms in VALUES.items()}}
        for index, job in enumerate(([4, 1], 1))
    )
    app.restore(mocked)
    header.write_text(json.dumps(json.loads(header.read_text()) | {"registry": {"N1": written}}))
    app.run("N1", more=app.other_lines * 2 + WRITES[language])
    stopped = json.loads(app.registry.read_text())
    deletions = [line for line in app.lines("N1") if "end" in line and "Delete" in line["call"]]

    assert [line["returned"] for line in deletions] == [0, 0, 2, 0, 2]
    assert {*stopped[KEY]} == {"Lines", "Sent", "Raw", "Top", "List"}

    app.run("N2")
    assert app.check() == "conforms"

    start, *rest = app.lines("N2")
    del start["observed"]["registry"]["N2"][f"{KEY}\\Empty"]
    (tmp_path / "N2.jsonl").write_text("\n".join(map(json.dumps, (start, *rest))))
    assert app.check() == "violates"


@pytest.mark.gate_cases("python")
@EACH_LANGUAGE
def test_a_second_process_logs_a_poll_a_death_a_request_and_a_crash(language, tmp_path):
    app, monitor = _Application(language, tmp_path), tmp_path / "N1-monitor.jsonl"
    app.execute(app.set_up, *app.example.splitlines()[:-1])
    app.execute(app.set_up.replace("N1.jsonl", monitor.name), app.monitor)
    lines = app.lines(monitor.stem)

    assert [(line["call"], line["clock"], line.get("node"), "done" in line) for line in lines] == [
        ("Observe", "N1", None, True),
        ("Died", "N1", None, True),
        ("MoveClusterGroup", "N1", "N2", False),
        ("MoveClusterGroup", "N1", "N2", False),
        ("NodeCrash", "N1", "N2", True),
    ]
    assert lines[0]["observed"] == {"states": {"Fax": "Online"}, "owners": {"FAX": "N1"}}
    assert lines[-1]["at"] < lines[0]["at"] < lines[-1]["done"]
    assert app.check() == "undecided"  # Nothing is read after the write.

    monitor.write_text(json.dumps(lines[0] | {"observed": {"owners": {"FAX": "N2"}}}) + "\n")
    app.execute(app.set_up, app.example.splitlines()[-1])
    assert app.check() == "violates"


FAILURES = {
    "throw [ComponentModel.Win32Exception]::new(5960)": 5960,
    "throw [Exception]::new('moved', [ComponentModel.Win32Exception]::new(1722))": 1722,
    "throw [Runtime.InteropServices.COMException]::new('pending', 0x8007139F)": 5023,
    "throw [UnauthorizedAccessException]::new()": 5,
    "throw [TimeoutException]::new()": "unknown",
    "throw [ArgumentException]::new()": "unknown",
}
"""PowerShell code that fails as a request can, and the status that must be logged for it."""

# The guide's `powershell` function runs the real program. Only the poll is answered here.
REAL_POWERSHELL = """
def check_output(command, text):
    if "Get-" in command[-1]:
        return "Online N1"
    return subprocess.run([PWSH, *command[1:]], text=text, check=True, capture_output=True).stdout


subprocess.check_output = check_output
for code in CODES:
    with suppress(subprocess.CalledProcessError), logged("OfflineClusterResource", resource="Fax"):
        powershell(code)
"""


@pytest.mark.gate_cases("powershell")
@EACH_LANGUAGE
def test_a_failed_request_has_its_status_and_a_poll(language, tmp_path):
    app = _Application(language, tmp_path)
    if app.is_python:
        app.execute(
            app.set_up, f"PWSH, CODES = {program('pwsh')!r}, {[*FAILURES]}", REAL_POWERSHELL
        )
    else:
        request = "Invoke-Traced OfflineClusterResource @{ resource = 'Fax' }"
        app.execute(app.set_up, *(f"try {{ {request} {{ {c} }} }} catch {{ }}" for c in FAILURES))
    lines = app.lines("N1")

    assert [line["returned"] for line in lines[1::3]] == [*FAILURES.values()]
    poll = {"states": {"Fax": "Online"}, "owners": {"FAX": "N1"}}
    assert [line["observed"] for line in lines[2::3]] == [poll] * len(FAILURES)


def test_a_write_that_fails_in_a_module_or_a_program_is_no_success(tmp_path):
    app = _Application("powershell", tmp_path)
    (tmp_path / "Trace.ps1").write_text(app.set_up)
    sample = Path(__file__).parents[1] / "data" / "polls" / "set-ups" / "failed-write-in-module.ps1"
    blocks = [
        f"& '{sys.executable}' -c 'raise SystemExit(1)'",
        f"& '{sys.executable}' -c 'pass'",
        "Get-Content missing -ErrorAction SilentlyContinue",
        "'nothing fails'",
    ]
    write = "Invoke-Traced RegSetValueEx @{ key = 'K'; name = 'V'; value = 1 }"
    # The sample needs the real cmdlet, and not the mock.
    real = "Microsoft.PowerShell.Management\\Remove-Item Function:Set-ItemProperty"
    calls = (f"$null = {write} {{ {block} }}" for block in blocks)

    printed = app.execute(real, sample.read_text(), *calls, "$global:ErrorActionPreference")

    statuses = [line["returned"] for line in app.lines("N1") if "end" in line]
    assert statuses == [2, "unknown", 0, "unknown", 0]
    assert printed == ["2", "Continue"]


def test_powershell_converts_lists_and_strings_that_have_extra_properties(tmp_path):
    """Windows PowerShell 5.1 writes those as objects, which `check` refuses."""
    app = _Application("powershell", tmp_path)
    values = "[psobject] @('a', 'b')", "('text' | Add-Member Extra 1 -PassThru)"

    app.execute(app.set_up, *(f"Write-Trace RegSetValueEx @{{ value = {v} }}" for v in values))

    as_bytes = {"type": "7", "hex": "a\0b\0\0".encode("utf-16-le").hex()}
    assert [line["value"] for line in app.lines("N1")] == [as_bytes, "text"]
