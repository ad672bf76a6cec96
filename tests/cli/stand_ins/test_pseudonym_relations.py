"""`--stand-ins` hides every private name and changes no result, on generated input.

For fresh cases, set `CLUSCKPT_PSEUDONYM_SEEDS=FIRST:END`.
"""

import json
import os
import re
from itertools import product
from pathlib import Path

import pytest

from clusckpt.checking.additions import with_slice
from clusckpt.cli.options import ReviewFormat
from tests.support.cli.private_inputs import PRIVATE, PrivateInput
from tests.support.commands import run

SEEDS = range(*map(int, os.environ.get("CLUSCKPT_PSEUDONYM_SEEDS", "0:12").split(":")))
HIDDEN = "--stand-ins", "names.json"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def _only_requested_slices(monkeypatch):
    """Minimize a trace in one run of a case only, because that takes most of the time."""

    def if_requested(checked, progress):
        return with_slice(checked, progress) if checked.options.writes_slice else checked

    monkeypatch.setattr("clusckpt.checking.additions.with_slice", if_requested)


def saved(name, text):
    Path(name).write_text(text, encoding="utf-8")
    return name


def findings(text):
    report = json.loads(text)
    severities = [finding["severity"] for finding in report.get("findings", ())]
    return severities, [(entry["id"], len(entry["places"])) for entry in report.get("advice", ())]


def violated_rules(text):
    return re.findall(r"<failure .*?(CKPT[A-Z-]+)", text)


def assert_same_result_without_names(command, form, result, other_output):
    """Compare a command with two runs that use a new mapping, and then the same one."""
    real = run(*command, "--format", form)
    assert real.returncode != 2, real.stderr

    first = run(*command, *HIDDEN, "--format", form)
    again = run(*command, *HIDDEN, "--format", form)
    other = run(*command, *HIDDEN, *other_output)

    for done in (first, again, other):
        assert done.returncode == real.returncode, done.stderr
        assert not PRIVATE.search(done.stdout + done.stderr)
    assert result(first.stdout) == result(real.stdout)
    assert again.stdout == first.stdout


def nesting(design):
    """Return, for each ordered pair of keys, whether the first is at or below the second."""
    roots = (
        root for entry in design["resources"] for root in entry.get("registry_checkpoints", ())
    )
    keys = [root["key"].upper() + "\\" for root in roots]
    return [key.startswith(other) for key, other in product(keys, keys)]


@pytest.mark.long(keep=["2", "1", "8", "0"])
@pytest.mark.parametrize("seed", SEEDS)
def test_a_design_keeps_its_result(seed):
    drawn = PrivateInput(seed)
    choice = drawn.random.choice
    design = saved("priv8design.json", json.dumps(drawn.design()))
    reading = choice(("mscs-page", saved("ours.toml", drawn.reading(drawn.key()))))
    fail_on = choice(("advice", "two-failures"))
    form = choice([form for form in ReviewFormat if form != "diff"])
    export = "export", design, "--to", "cluster"

    exported = run(*export, "--stand-ins", "exported.json").stdout

    assert not PRIVATE.search(exported)
    assert nesting(json.loads(exported)) == nesting(json.loads(run(*export).stdout))
    review = "review", design, "--reading", reading, "--fail-on", fail_on
    assert_same_result_without_names(review, "json", findings, ("--format", form))


@pytest.mark.long(keep=["2", "1"])
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.usefixtures("_only_requested_slices")
def test_a_trace_keeps_its_verdict(seed):
    drawn = PrivateInput(seed)
    choice = drawn.random.choice
    trace, filters = drawn.trace()
    reading = choice(("windows-observed", saved("ours.toml", filters)))
    check = "check", saved("priv8trace.jsonl", trace), "--reading", reading
    # JSON includes the diagnosis, which is slow.
    (form,) = drawn.random.choices(("text", "html", "json"), weights=(8, 3, 1))
    other_output = "--slice", "slices", "--format", form

    assert_same_result_without_names(check, "junit", violated_rules, other_output)
    for path in Path().glob("slices/*"):
        assert not PRIVATE.search(path.name + path.read_text("utf-8"))
