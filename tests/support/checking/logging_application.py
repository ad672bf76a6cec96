"""Run the code of "Log an application" in real processes, on an exported logger.

A JSON file is the registry: each key has its values as a type and data. Each process starts with
what the last one left, as after a restore.
"""

import json
import re
import subprocess
import sys
from textwrap import indent

import clusckpt
from tests.support.commands import run
from tests.support.project.documents import page
from tests.support.suite.programs import program

KEY = "Software\\Litware"
PLAIN_PYTHON = sys.executable, "-E", "-S"
"""A Python that has only the standard library."""

WINREG = r"""
import json, logging, subprocess, sys, time, types
from contextlib import nullcontext, suppress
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
subprocess.check_output = lambda command, **_: "Online N1\n" if "Get-" in command[-1] else ""


def write(name, value, fault):
    try:
        with log.call("RegSetValueEx", key=KEY, name=name, value=value):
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


def export_logger(path):
    assert run("export", "--to", "logger", "--output", path).returncode == 0


class Application:
    """The application of the guide, in one language.

    Attributes:
        set_up: the code that loads the logger for N1.
        header: the code that writes the header.
        example: the code of the resource's own process.
        service: the same as a pywin32 service, in Python.
        monitor: the code for each row of the table of a monitor's lines.
    """

    def __init__(self, language, folder):
        """Export the logger into a folder, and create a registry with one value."""
        self.folder, self.is_python = folder, language == "python"
        self.runner = PLAIN_PYTHON if self.is_python else (program("pwsh"), "-NoProfile")
        guide = page("how-to/log-an-application.md")
        first, self.example, *hosts = re.findall(f"(?s)```{language}.*?\n(.*?)```", guide)
        if self.is_python:
            as_service, as_process = hosts
            self.service = self.example + as_service
            self.example += as_process
        self.set_up, self.header = first.rsplit("\n\n", 1)
        rows = re.findall(r"(?m)^\| a .* \| `(.*)` \| `(.*)` \|$", guide)
        self.monitor = [python if self.is_python else powershell for python, powershell in rows]
        python, powershell = re.findall(r"clusckpt export --to logger --output (\S+)", guide)
        export_logger(folder / (python if self.is_python else powershell))
        self.registry = folder / "registry.json"
        self.restore({KEY: {"Lines": [4, 1]}})

    def restore(self, keys):
        """Replace the registry."""
        self.registry.write_text(json.dumps(keys))

    def run(self, node, *writes, more=""):
        """Run the example, with more writes and code in place of its waiting.

        The first run writes the header. Return what the process printed.
        """
        call = "write({!r}, {}, {!r})" if self.is_python else "Write-Value {!r} {} {!r}"
        serve = "\n".join([*(call.format(*write) for write in writes), more])
        return self.execute(self.start(node), self.serving(serve))

    def start(self, node):
        """Return the code that loads the logger, and writes the header if there is none."""
        # The processes have one clock, so the order of their lines does not depend on their speed.
        header = "" if (self.folder / "header.jsonl").exists() else self.header.replace("0.5", "0")
        return f"{self.set_up.replace('N1', node)}\n{header}"

    def serving(self, code):
        """Return the example, which runs some code, and is then asked to stop."""
        if self.is_python:
            asks = "signal.raise_signal(signal.SIGTERM)"
            serve = f"def serve(key):\n{indent(code, '    ')}\n    {asks}\n"
            return serve + self.example.replace("stop.get()", "serve(key); stop.get()")
        asks = "[IO.File]::WriteAllText($stop, '')"
        return f"function Start-Sleep {{\n{code}\n{asks}\n}}\n{self.example}"

    def execute(self, *code):
        """Return what a process printed. If it waits inside a write, kill it there."""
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

    def lines(self, name, *, with_beats=False):
        """Return the lines of a log."""
        every = map(json.loads, (self.folder / f"{name}.jsonl").read_text().splitlines())
        return [line for line in every if with_beats or line.get("call") != "Alive"]

    def rewrite(self, name, lines):
        """Replace the lines of a log."""
        (self.folder / f"{name}.jsonl").write_text("".join(f"{json.dumps(x)}\n" for x in lines))

    def check(self, **options):
        """Return the verdict of strict mode on all logs."""
        logs = sorted(self.folder.glob("*.jsonl"))
        (trace,) = clusckpt.check(logs, strict=True, other_readings=False, **options).traces
        assert trace.warnings == ()
        return trace.verdict
