"""Run scripts on the mock cluster in one PowerShell process, with a fresh runspace for each.

Starting PowerShell costs more than a repair does. A test of the process itself, such as its exit
status, a signal or standard input, uses `harness.run` instead.
"""

import atexit
import json
import os
import subprocess
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Timer

import msgspec

from tests.support.powershell.harness import (
    ENVIRONMENT,
    HERE,
    PWSH_FILE,
    SHORT_RUN,
    RunResult,
    final_state,
    prepare,
)
from tests.support.suite.costs import SHARED_PROCESSES

TIMEOUT_S = 300


def run_in_runspace(script, cluster, registry=None, **options):
    """Run a script, and return a `RunResult`. The options are those of `prepare`."""
    with TemporaryDirectory() as name:
        folder = Path(name)
        prepare(folder, script, cluster, registry, **options)
        printed = _request(folder)
        assert (folder / "end.json").exists(), printed
        return RunResult(**msgspec.structs.asdict(final_state(folder)), **printed)


def _request(folder):
    process = _process()
    watchdog = Timer(TIMEOUT_S, process.kill)
    watchdog.start()
    try:
        print(folder, file=process.stdin, flush=True)
        reply = json.loads(process.stdout.readline())
    except BaseException:
        # The next test must not get a dead process, or the reply to this request.
        process.kill()
        _process.cache_clear()
        raise
    finally:
        watchdog.cancel()
        watchdog.join()
    SHARED_PROCESSES[process.pid] = reply.pop("cpu_seconds")
    return reply


@cache
def _process():
    process = subprocess.Popen(  # noqa: S603
        [*PWSH_FILE, str(HERE / "runspaces.ps1")],
        env=os.environ | ENVIRONMENT | SHORT_RUN,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        encoding="utf-8",
    )
    atexit.register(process.communicate, "\n")  # An empty line ends it.
    return process
