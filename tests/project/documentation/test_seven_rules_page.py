"""The example page of the seven rules shows its files, and its command tells them apart."""

import json
import re

import pytest

from clusckpt.reporting.seven_rules import SUBJECTS
from tests.support.commands import run
from tests.support.project.documents import DOCS
from tests.support.samples import matching

FOLDER = DOCS / "examples" / "seven-rules"
INTRODUCTION, *SECTIONS = (FOLDER / "README.md").read_text("utf-8").split("\n## ")
RULES = dict(zip([*SUBJECTS][:7], SECTIONS, strict=True))


def blocks(text):
    return [block.splitlines() for block in re.findall(r"(?s)```\w[\w ]*\n(.*?)```", text)]


def files(section):
    return [FOLDER / name for name in re.findall(r"\]\((\S+\.jsonl)\)", section)]


@pytest.mark.parametrize("name", RULES)
def test_a_section_has_the_rule_the_trace_and_the_one_wrong_line(name):
    section = RULES[name]
    (header, *correct), broken = (path.read_text("utf-8").splitlines() for path in files(section))

    assert f"`{name}`" in section.splitlines()[0]
    assert blocks(section) == [correct, broken[-1:]]
    assert broken[:-1] == [header, *correct[:-1]]
    assert header in INTRODUCTION or "This header adds" in section


def test_one_command_passes_each_correct_trace_and_names_each_broken_rule():
    (command,), _ = blocks(INTRODUCTION)
    arguments = [
        found
        for word in command.split()[1:]
        for found in (matching(FOLDER, word) if "*" in word or (FOLDER / word).exists() else [word])
    ]

    report = json.loads(run(*arguments, "--format", "json").stdout)

    traces = {trace["trace"]: trace for trace in report["traces"]}
    assert len(traces) == 2 * len(RULES)
    for name, section in RULES.items():
        correct, broken = (traces[str(path)] for path in files(section))
        (violation,) = broken["violations"]
        assert (correct["verdict"], broken["verdict"]) == ("conforms", "violates")
        assert name in correct["rests_on"]["rules"]
        assert name == violation["rule"] or name in violation["cause"].splitlines()[1]
