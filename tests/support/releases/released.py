"""The stored files of each release, and helpers that compare new results with them."""

import json
import lzma
import runpy
import shlex
import shutil
import sys
import tomllib
from contextlib import nullcontext
from importlib.metadata import entry_points
from importlib.util import find_spec
from pathlib import Path
from typing import Any
from unittest.mock import patch

import msgspec
import pytest
import yaml

from tests.support.programs import perl

RELEASED = Path(__file__).parents[2] / "data" / "released"
RELEASES = (
    RELEASED,
    *(RELEASED / f"0.{minor}.0" for minor in range(2, 17)),
)


def has_all(now: object, then: object) -> bool:
    """Return whether a document contains all of an older one. It may have more fields."""
    if isinstance(now, dict) and isinstance(then, dict):
        return all(name in now and has_all(now[name], value) for name, value in then.items())
    if isinstance(now, list) and isinstance(then, list):
        return len(now) == len(then) and all(map(has_all, now, then))
    return now == then


def by_fingerprint(findings: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the identity of each finding and its status under the baseline."""
    told = "rule", "severity", "resources", "nodes", "accepted"
    assert findings
    return {
        one["fingerprint"]: {name: one[name] for name in told if name in one} for one in findings
    }


def documents(path: Path) -> list[Any]:
    """Return the documents in a file: a single one, or one per line."""
    text = path.read_text(encoding="utf-8")
    match path.suffix:
        case ".jsonl":
            return [json.loads(line) for line in text.splitlines()]
        case ".toml":
            return [tomllib.loads(text)]
        case _:
            return [yaml.safe_load(text)]


def started(module: str) -> str:
    """The file that `python -m` runs."""
    with patch.dict(sys.modules) if module.startswith("tests.oracle.") else nullcontext() as known:
        # pytest registers these folders without the part of them that is in tests/support.
        for name in ("tests.oracle", "tests.oracle.factored") if known else ():
            known.pop(name, None)
        found = find_spec(module)
    if found is not None and found.submodule_search_locations is not None:
        found = find_spec(f"{module}.__main__")
    assert found is not None
    return str(found.origin)


def run(line: str) -> object:
    """Run a command line in this process, and return its exit status."""
    program, *arguments = shlex.split(line)
    try:
        if program == "python":
            sys.argv = arguments[1:]
            runpy.run_path(started(arguments[1]), run_name="__main__")
        else:
            sys.argv = [program, *arguments]
            (entry,) = entry_points(group="console_scripts", name=program)
            entry.load()()
    except SystemExit as ended:
        return ended.code or 0
    return 0


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working copy of the released files, next to the exports of other tools."""
    monkeypatch.setattr(sys, "argv", sys.argv)
    monkeypatch.chdir(shutil.copytree(RELEASED, tmp_path / "released"))
    Path("exports").symlink_to(RELEASED.parent / "exports")
    Path("designs").mkdir()
    shutil.copy("cluster.yaml", "designs/payroll.yaml")
    return Path.cwd()


FILES = RELEASED / "0.3.0"
Replicator = runpy.run_path(str(FILES / "replicator.py"))["Replicator"]

STATUSES = {"conforms": 0, "violates": 1}

in_folder = pytest.mark.usefixtures("folder")


class Forgetful(Replicator):
    """A replicator with a bug."""

    def restore(self, resource):
        """Restore nothing."""


def logged_adapter():
    """Return the command of the released Perl adapter, which logs to `requests.jsonl`."""
    return f"sh -c 'tee -a requests.jsonl | {perl()} adapter.pl'"


def resume_quick_run(files, verdict, adapter=None):
    """Resume the saved progress of a release, and check what holds for every release.

    Finished cases keep their saved results and are not run again; the others finish. The adapter
    is correct now, so a violation can only come from the saved progress.

    Returns:
        The report, the verdict of each case, and the verdicts that the release stored.
    """
    saved = lzma.decompress((files / f"progress-{verdict}.json.xz").read_bytes())
    finished = list(json.loads(saved)["traces"])
    progress = Path("clusckpt-quick", "progress.json")
    progress.parent.mkdir()
    progress.write_bytes(saved)
    adapter = adapter or logged_adapter()
    status = run(f"clusckpt conform --suite quick --format json --output now.json -- {adapter}")
    (now,), (then,) = documents(Path("now.json")), documents(files / "conformance.json")
    verdicts = {case["name"]: case["verdict"] for case in now["cases"]}
    earlier = {case["name"]: case["verdict"] for case in then["cases"]}
    sent = Path("requests.jsonl").read_text(encoding="utf-8")

    assert (status, now["verdict"]) == (STATUSES[verdict], verdict)
    assert verdicts.keys() >= earlier.keys()
    assert [verdicts[name] for name in finished] == [verdict] * 4
    # The names of a case's resources and groups contain the name of the case.
    assert [name for name in (*finished, "add-list-delete") if name in sent] == ["add-list-delete"]
    assert verdicts["add-list-delete"] == "conforms"
    assert "undecided" not in verdicts.values()
    assert not progress.exists()
    return now, verdicts, earlier | dict.fromkeys(finished, verdict)


PROSE = {"again", "allowed", "decisive", "got", "lost_setting", "next", "recovery", "summary"}
PROSE |= {"assumed", "counterexample", "text", "warnings"}
"""JSON fields whose wording may change."""


def without_prose(document, prose=PROSE):
    """Return a JSON document in which each prose field is replaced by its type."""
    if isinstance(document, list):
        return [without_prose(item, prose) for item in document]
    if isinstance(document, dict):
        return {
            name: type(value) if name in prose else without_prose(value, prose)
            for name, value in document.items()
        }
    return document


def as_json(report):
    """Return a report as the command prints it with `--format json`."""
    return json.loads(msgspec.json.encode(report))


def verdicts_and_violations(report):
    """Return the verdict on each trace of a JSON report, with the violated rules and lines."""
    return [
        (trace["verdict"], [(v["rule"], v["line"]) for v in trace.get("violations", ())])
        for trace in report["traces"]
    ]
