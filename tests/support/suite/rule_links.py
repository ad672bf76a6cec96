"""Regenerate the lists of tests and monitors per rule: `python -m tests.support.suite.rule_links`.

Tests are marked with `@pytest.mark.rule(...)`. The wheel has no tests, so `clusckpt rules ID` reads
the committed lists, and a test checks that they are current.
"""

import ast
import json
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from clusckpt_spec.register import RuleID
from tests.support.monitors import run  # noqa: F401 - registers the monitors
from tests.support.monitors.monitor import monitors
from tests.support.samples import matching

REPOSITORY = Path(__file__).resolve().parents[3]
COMMITTED = REPOSITORY / "tools" / "clusckpt" / "data" / "rule-tests.json"
COMMITTED_MONITORS = COMMITTED.with_name("rule-monitors.json")


@cache
def collected() -> dict[str, list[str]]:
    """Return the marked tests by rule ID, in order."""
    found: defaultdict[str, set[str]] = defaultdict(set)
    for path in matching(REPOSITORY / "tests", "**/test_*.py"):
        for test, rule in _marks(ast.parse(path.read_text(encoding="utf-8"))):
            found[rule].add(f"{path.relative_to(REPOSITORY).as_posix()}::{test}")
    return {rule: sorted(tests) for rule, tests in sorted(found.items())}


def written() -> str:
    """Return the text of the committed file."""
    return json.dumps(collected(), indent=2) + "\n"


def written_monitors():
    """Return the text of the committed list of monitors."""
    return json.dumps(dict(sorted(monitors())), indent=2) + "\n"


def _marks(module: ast.Module) -> Iterator[tuple[str, str]]:
    for entry in ast.walk(module):
        if isinstance(entry, ast.FunctionDef | ast.ClassDef):
            for decorator in entry.decorator_list:
                for rule in _rules(decorator):
                    yield entry.name, rule


def _rules(decorator: ast.expr) -> Iterator[str]:
    """Yield the rule IDs in a `pytest.mark.rule(...)`, given as strings or RuleID members."""
    if isinstance(decorator, ast.Call) and ast.unparse(decorator.func) == "pytest.mark.rule":
        for argument in decorator.args:
            if isinstance(argument, ast.Constant):
                yield str(argument.value)
            elif isinstance(argument, ast.Attribute):
                yield RuleID[argument.attr].value


if __name__ == "__main__":
    COMMITTED.write_text(written(), encoding="utf-8")
    COMMITTED_MONITORS.write_text(written_monitors(), encoding="utf-8")
