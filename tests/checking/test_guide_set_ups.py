"""Run the set-ups of "Log an application" in real processes, and kill some while they write.

A JSON file is the registry. Each process starts with what the last one left, as after a restore.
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

WINREG = """
import json, logging, sys, types
from pathlib import Path

logging.basicConfig(level=logging.CRITICAL)  # The application has configured its own logging.
registry = Path("registry.json")
read = lambda: json.loads(registry.read_text())
winreg = sys.modules["winreg"] = types.ModuleType("winreg")
winreg.HKEY_LOCAL_MACHINE = winreg.REG_DWORD = None
winreg.CreateKey = lambda hive, key: None
winreg.QueryInfoKey = lambda key: (0, len(read()), 0)
winreg.EnumValue = lambda key, index: (*[*read().items()][index], None)
winreg.SetValueEx = lambda key, name, reserved, kind, value: registry.write_text(
    json.dumps(read() | {name: value})
)


def write(name, value, fault):
    try:
        with logged("RegSetValueEx", key=KEY, name=name, value=value):
            if fault == "denied":
                error = PermissionError()
                error.winerror = 5
                raise error
            if fault != "killed before":
                winreg.SetValueEx(None, name, 0, None, value)
            if fault == "raises":
                raise TimeoutError
            if fault.startswith("killed"):
                print("writing", flush=True)
                input()
    except OSError:
        print("raised")
"""

CMDLETS = """
function Read-Values { Get-Content -Raw registry.json | ConvertFrom-Json -AsHashtable }
function Get-Item($LiteralPath) {
    [pscustomobject]@{} |
        Add-Member ScriptMethod GetValueNames { (Read-Values).Keys } -PassThru |
        Add-Member ScriptMethod GetValue { (Read-Values)[$args[0]] } -PassThru
}
function Set-ItemProperty($LiteralPath, $Name, $Value) {
    $all = Read-Values
    $all[$Name] = $Value
    [IO.File]::WriteAllText("$PWD/registry.json", ($all | ConvertTo-Json))
}
function Write-Value($name, $value, $fault) {
    $block = {
        if ($fault -eq 'denied') { throw [UnauthorizedAccessException]::new() }
        if ($fault -ne 'killed before') { Set-ItemProperty -Name $name -Value $value }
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
        self.set_up, self.example = re.findall(f"(?s)```{language}.*?\n(.*?)```", GUIDE.read_text())
        self.registry = folder / "registry.json"
        self.registry.write_text('{"Lines": 1}')
        # The processes have one clock, so the order of their lines does not depend on their speed.
        (folder / "header.jsonl").write_text(HEADER.read_text().replace('"skew": 0.5, ', ""))

    def run(self, node, *writes, more=""):
        """Return what the process printed. If it waits inside a write, kill it there."""
        mock, call = (WINREG, "write({!r}, {}, {!r})")
        if not self.is_python:
            mock, call = (CMDLETS, "Write-Value {!r} {} {!r}")
        *start, stop = self.example.splitlines()
        calls = (call.format(*write) for write in writes)
        script = self.folder / ("app.py" if self.is_python else "app.ps1")
        set_up = self.set_up.replace("N1", node)
        script.write_text("\n".join((mock, set_up, *start, *calls, more, stop)))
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


@pytest.mark.parametrize("language", ["python", "powershell"])
def test_killed_processes_pass_and_a_lost_write_violates(language, tmp_path):
    app, n2 = _Application(language, tmp_path), tmp_path / "N2.jsonl"

    assert app.run("N1", ("A", 1, ""), ("B", 1, "killed after")) == ["writing"]
    assert app.run("N2", ("B", 2, "killed before")) == ["writing"]
    assert [next(iter(app.lines(node)[-1])) for node in ("N1", "N2")] == ["begin", "begin"]
    assert app.check() == "conforms"

    # The write during which N1 was killed has survived, so the one before it must have too.
    killed, (start, *rest) = n2.read_text(), app.lines("N2")
    del start["observed"]["registry"]["N2"]["Software\\Litware"]["A"]
    n2.write_text("\n".join(map(json.dumps, (start, *rest))))
    assert app.check() == "violates"

    n2.write_text(killed)
    assert app.run("N1", ("A", 2, "denied"), ("B", 3, "raises"), ("A", 3, "")) == ["raised"] * 2
    assert [line["returned"] for line in app.lines("N1") if "end" in line][-3:] == [5, "unknown", 0]

    stopped = json.loads(app.registry.read_text())
    for restored, verdict in ((stopped, "conforms"), (stopped | {"A": 1}, "violates")):
        n2.write_text(killed)
        app.registry.write_text(json.dumps(restored))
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
    for data, verdict in (("00ff", "conforms"), ("02ff", "conforms"), (None, "violates")):
        seal = {"Seal": {"type": "REG_BINARY", "hex": data}} if data else {}
        app.registry.write_text(json.dumps({"Lines": 2} | seal))
        (tmp_path / "N2.jsonl").write_text("")
        app.run("N2")

        assert app.check() == verdict
