"""Artifacts: the program of each violation as a trace, and as a script that stands alone."""

from collections import Counter
from pathlib import Path
from typing import Final

import msgspec

from clusckpt.files.trace_file import dump_trace
from clusckpt.files.writing import make_folder, write_file
from clusckpt.testkit.conformance.program import Program, continues_burst
from clusckpt.testkit.conformance.result import Finding, Result
from clusckpt.testkit.conformance.watching import wanted
from clusckpt_spec.formats.adapter import ADAPTER_PROTOCOL, Capabilities

_SCRIPT: Final = '''\
"""Replay one program against an adapter of clusckpt-adapter/1 and print what it answers.

Usage: python {name} ADAPTER-COMMAND...
It needs nothing but Python. Made by clusckpt conform; the program breaks {rule}.
"""

import json
import subprocess
import sys
import threading

SECONDS = 60
REQUESTS = json.loads(r"""
{requests}
""")


def main(command):
    if not command:
        sys.exit(__doc__)
    adapter = subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, encoding="utf-8"
    )
    timer = threading.Timer(SECONDS, adapter.kill)
    timer.start()
    try:
        for number, (method, params) in enumerate(REQUESTS, start=1):
            request = {{"jsonrpc": "2.0", "id": number, "method": method, "params": params}}
            print(">", method, json.dumps(params))
            adapter.stdin.write(json.dumps(request) + "\\n")
            adapter.stdin.flush()
            answer = adapter.stdout.readline()
            if not answer:
                sys.exit("the adapter has ended, or gave no answer in %d seconds" % SECONDS)
            print("<", answer.rstrip("\\n"))
    except OSError:
        sys.exit("the adapter has ended")
    finally:
        timer.cancel()
        adapter.kill()
        adapter.wait()


main(sys.argv[1:])
'''


def script(program: Program, capabilities: Capabilities, rule: str, name: str) -> str:
    """The text of a script that replays a program.

    Args:
        program: what to replay.
        capabilities: those of the implementation that it was found with.
        rule: the rule that the program breaks.
        name: the file name of the script, for its usage line.
    """
    asked = msgspec.to_builtins(wanted(program, capabilities.observes))
    hello = {"protocol": ADAPTER_PROTOCOL, "kit": "clusckpt"}
    requests: list[object] = [["initialize", hello]]
    requests.append(["reset", msgspec.to_builtins(program.start)])
    for index, event in enumerate(program.events):
        parameters = dict(msgspec.to_builtins(event))
        requests.append([parameters.pop("call"), parameters])
        if not continues_burst(program.events, index):
            requests.append(["observe", asked])
    requests.append(["shutdown", {}])
    lines = ",\n".join(_ascii(one) for one in requests)
    return _SCRIPT.format(name=name, rule=rule, requests=f"[{lines}]")


def _ascii(value: object) -> str:
    """JSON in a raw string: quotes that would end the string are written as escapes."""
    return msgspec.json.encode(value).decode().replace('"""', '"\\u0022"')


def write_artifacts(result: Result, directory: Path) -> tuple[Path, ...]:
    """Write `RULE.jsonl` and `RULE.py` for each finding; of single readings with their name.

    Raises:
        UnusableInput: if the directory cannot be written to.
    """
    make_folder(directory, "--artifacts")
    written: list[Path] = []
    for stem, finding in named(result):
        for suffix, content in _contents(result, finding, stem):
            written.append(directory / f"{stem}{suffix}")
            write_file(written[-1], content.encode(), "--artifacts")
    return tuple(written)


def named(result: Result) -> list[tuple[str, Finding]]:
    """The findings with their file names: IDs of rules, and the place of a reading in the run."""
    named, counts = [], Counter[str]()
    for finding in result.violations:
        counts[finding.rule] += 1
        suffix = f"-{counts[finding.rule]}" if counts[finding.rule] > 1 else ""
        named.append((f"{finding.rule}{suffix}", finding))
    for at, reading in enumerate(result.plan.readings, start=1):
        if reading.name in result.refuted and result.refuted[reading.name] not in result.violations:
            one = result.refuted[reading.name]
            named.append((f"reading-{at}-{one.rule}", one))
    return named


def _contents(result: Result, finding: Finding, stem: str) -> list[tuple[str, str]]:
    trace = finding.counterexample[0]
    told = f"breaks {finding.rule} under {', '.join(finding.readings)}"
    headed = msgspec.structs.replace(
        trace, header=msgspec.structs.replace(trace.header, title=told)
    )
    done = Program(finding.execution.program.start, tuple(line.event for line in trace.lines))
    return [
        (".jsonl", dump_trace(headed)),
        (".py", script(done, result.capabilities, finding.rule, f"{stem}.py")),
    ]
