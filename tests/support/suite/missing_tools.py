"""A pytest plugin that skips a test, or its whole file, if it imports a missing development tool.

In the gate, the test fails as usual.
"""

import sys

import pytest

from tests.support.suite.programs import are_required

DEVELOPMENT_TOOLS = {
    "cvc5",
    "dask",
    "distributed",
    "hatchling",
    "jsonschema",
    "libcst",
    "matplotlib",
    "mutmut",
    "psrpcore",
    "pyarrow",
    "pydot",
    "selenium",
}
"""Any other missing module is a failure, because it may be a typo or a missing dependency."""


def missing_tool(error):
    """Return the development tool whose absence caused an exception, or None."""
    while error is not None:
        if isinstance(error, ModuleNotFoundError) and error.name in DEVELOPMENT_TOOLS:
            return error.name
        error = error.__cause__
    return None


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report(collector):
    """Skip a file that cannot be imported without a development tool."""
    report = (yield).get_result()
    if report.failed and _skip_if_tool_is_missing(report, report.call, collector.path):
        # pytest keeps the half-imported module, which would hide the cause from the next importer.
        for name, module in list(sys.modules.items()):
            if getattr(module, "__file__", None) == str(collector.path):
                del sys.modules[name]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Skip a test that imports a missing development tool while it runs."""
    report = (yield).get_result()
    if report.failed:
        _skip_if_tool_is_missing(report, call, item.path)


def _skip_if_tool_is_missing(report, call, path):
    """Turn the report of a failure into that of a skip, and return whether that was done."""
    tool = missing_tool(call.excinfo.value) if call.excinfo else None
    if tool is None or are_required():
        return False
    report.outcome = "skipped"
    report.longrepr = str(path), 1, f'{tool} not found: run pip install -e ".[dev,fleet]"'
    return True
