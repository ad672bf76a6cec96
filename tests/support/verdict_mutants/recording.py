"""The pytest plugin of the baseline run. It records each quick test and the probes it reaches."""

import json
import signal
import time
from collections import Counter
from pathlib import Path
from typing import Final

import pytest

from tests.support.verdict_mutants.probes import REACHED

MAX_FUNCTION_SECONDS: Final = 1
"""The CPU time for all cases of one test function. The cases that do not fit are skipped."""

_spent: Counter[str] = Counter()
_passed: dict[str, tuple[float, list[str]]] = {}
_failed: list[str] = []
_interrupted: set[str] = set()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup():
    """Start an empty record, which includes the fixtures."""
    REACHED.clear()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    """Record a test that passes in time, and skip a slow one."""
    function = item.nodeid.partition("[")[0]
    if _spent[function] >= MAX_FUNCTION_SECONDS:
        pytest.skip("not quick")

    def interrupt(*_):
        _interrupted.add(item.nodeid)
        pytest.skip("not quick")

    signal.signal(signal.SIGPROF, interrupt)
    signal.setitimer(signal.ITIMER_PROF, MAX_FUNCTION_SECONDS - _spent[function], 0.5)
    start = time.thread_time()
    try:
        result = yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        seconds = time.thread_time() - start
        _spent[function] += seconds
    if item.nodeid not in _interrupted:
        _passed[item.nodeid] = seconds, sorted(REACHED)
    return result


def pytest_runtest_logreport(report):
    """Record a failure, unless the interruption of a slow test caused it."""
    if report.failed and report.nodeid not in _interrupted:
        _failed.append(report.nodeid)


def pytest_sessionfinish():
    """Write the records."""
    Path("reached.json").write_text(json.dumps([_passed, _failed]), encoding="utf-8")
