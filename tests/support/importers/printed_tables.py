"""Tables that real PowerShell prints. Only the way in which version 5.1 cuts a cell is imitated."""

import atexit
import json
import os
import subprocess
from functools import cache

from tests.support.powershell.harness import ENVIRONMENT
from tests.support.suite.programs import program

ELLIPSIS = "\N{HORIZONTAL ELLIPSIS}"

# Format-Table takes the widths from the rows of its first 300 ms.
_SERVER = """
$ErrorActionPreference = 'Stop'
[cultureinfo]::CurrentUICulture = 'en-US'; $PSStyle.OutputRendering = 'PlainText'
while ($line = [Console]::In.ReadLine()) {
    $job = ConvertFrom-Json $line -AsHashtable; $options = $job.options
    $options.Property | Where-Object width | ForEach-Object { $_.width = [int] $_.width }
    $text = & {
        for ($i = 0; $i -lt $job.rows.Count; $i++) {
            if ($i -eq $job.pause) { Start-Sleep -Milliseconds 350 }
            [pscustomobject] $job.rows[$i]
        }
    } | Format-Table @options | Out-String -Width $job.width
    [Console]::Out.WriteLine((ConvertTo-Json "$text" -EscapeHandling EscapeNonAscii))
}
"""


@cache
def _server():
    """Start one process for all tables. It ends when its input is closed."""
    process = subprocess.Popen(  # noqa: S603 - our own script
        [program("pwsh"), "-NoProfile", "-NonInteractive", "-Command", _SERVER],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        env=os.environ | ENVIRONMENT,
    )
    atexit.register(process.communicate)
    return process


def table(header, rows, width, *, options=(), **style):
    """Return what Format-Table prints with `options` such as Wrap.

    An object has no property for an empty cell. The styles are:
        is_named: whether the command names the columns. Otherwise the first row decides.
        is_even: whether the columns share the width equally, as in a view without widths.
        pause: the number of rows after which the cmdlet is slow.
        is_old: whether to cut cells as Windows PowerShell 5.1 does. This is the default.
    """
    given = dict.fromkeys(options, True)
    if style.get("is_even"):
        size = (width + 1) // len(header) - 1
        given["Property"] = [{"e": name, "width": size, "align": "left"} for name in header]
    elif style.get("is_named", True):
        given["Property"] = header
    objects = [{k: v for k, v in zip(header, row, strict=True) if v != ""} for row in rows]
    job = {"rows": objects, "options": given, "width": width, "pause": style.get("pause", -1)}
    server = _server()
    print(json.dumps(job), file=server.stdin, flush=True)
    text = json.loads(server.stdout.readline())
    if not style.get("is_old", True):
        return text
    values = [str(value) for row in rows for value in row]
    return "\n".join(_as_version_5(line, values) for line in text.split("\n"))


def _as_version_5(line, values):
    """Mark each cut with three dots, or not at all in a column of up to three characters."""
    while (end := line.find(ELLIPSIS)) >= 0:
        kept = max(
            (v[: n + 1] for v in values for n in range(len(v) - 1) if _ends(line[:end], v[:n])),
            key=len,
        )
        cell = f"{kept[:-3]}..." if kept[3:] else kept
        line = f"{line[: end + 1 - len(cell)]}{cell}{line[end + 1 :]}"
    return line


def _ends(text, cell):
    return f" {text}".endswith(f" {cell}")
