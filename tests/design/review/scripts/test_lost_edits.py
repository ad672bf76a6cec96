"""A review fails each script that loses an edit, and passes the correct ones."""

import random
from itertools import product

import pytest

from clusckpt import review
from clusckpt.design.review.inputs import script_paths
from tests.support.commands import run
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "scripts"
DESIGN = DATA / "registry-edits/design.yaml"
SAMPLES = DATA / "registry-edits/stop-edit-start"
DEPENDS_ON_CONDITIONS = [
    SAMPLES / f"{name}.ok.ps1"
    for name in ("helper-state", "separate-ifs", "09-guard-get-itemproperty", "guard-gci")
]


def scripts(paths):
    return pytest.mark.parametrize("script", paths, ids=lambda path: path.stem)


@scripts(matching(SAMPLES, "*.bad.*"))
def test_a_losing_script_fails_or_is_not_known(script):
    assert run("review", DESIGN, script).returncode in {1, 3}


@scripts([path for path in matching(SAMPLES, "*.ok.*") if path not in DEPENDS_ON_CONDITIONS])
def test_a_correct_script_passes(script):
    assert run("review", DESIGN, script).returncode == 0


@scripts(DEPENDS_ON_CONDITIONS)
def test_a_correct_script_whose_conditions_matter_is_not_known(script):
    assert run("review", DESIGN, script).returncode == 3


@scripts(matching(DATA, "guarded-edits/*.ps1"))
def test_a_guarded_script_passes(script):
    """`filtered-stop.ps1` stops a resource that the design omits, and that may be a provider."""
    expected = 3 if script.stem == "filtered-stop" else 0

    assert run("review", script.with_name("base.yaml"), script).returncode == expected


COMMANDS = {
    "stop": ["Stop-ClusterResource Payroll", "Stop-ClusterGroup PayrollRole", "Stop-Role"],
    "start": ["Start-ClusterResource $name", "cluster.exe res Payroll /online", "Start-Role"],
    "edit": ["Set-ItemProperty $key -Name Port -Value 1", "Set-Port"],
    "nothing": [
        "Stop-ClusterResource Billing",
        "Start-ClusterResource 'Payroll Disk'",
        "Stop-ClusterResource Payroll -WhatIf",
        "Start-ClusterResource Payroll -WhatIf",
        "Set-ItemProperty $key -Name Port -Value 1 -WhatIf",
        r"Set-ItemProperty HKLM:\Software\Other -Name Port -Value 1",
    ],
}
OPENING = r"""
param([switch]$First, [switch]$Second)
$name = 'Payroll'
$key = 'HKLM:\Software\Acme\Payroll\Network'
function Stop-Role { Stop-ClusterResource -Name $name }
function Set-Port { Set-ItemProperty -Path $key -Name Port -Value 2 }
function Start-Role { Start-ClusterGroup PayrollRole }
"""


def random_script(rng):
    """Return the text of a script, and the actions of each of its runs."""

    def block():
        actions = rng.choices([*COMMANDS], k=rng.randint(1, 3))
        return "\n".join(rng.choice(COMMANDS[action]) for action in actions), actions

    text = [OPENING]
    parts = []
    for switch in rng.sample(["First", "Second", "", "", ""], rng.randint(1, 3)):
        one, actions = block()
        if switch:
            other, other_actions = block()
            text.append(f"if (${switch}) {{\n{one}\n}} else {{\n{other}\n}}")
            parts.append([actions, other_actions])
        else:
            text.append(one)
            parts.append([actions])
    runs = [[action for actions in choice for action in actions] for choice in product(*parts)]
    return "\n".join(text), runs


def loses(actions):
    is_stopped = False
    for action in actions:
        if action == "edit" and is_stopped:
            return True
        is_stopped = {"stop": True, "start": False}.get(action, is_stopped)
    return False


def disagreements(folder, count):
    """Compare the review with a list of all runs. If only some runs lose, it must not pass."""
    script = folder / "change.ps1"
    for seed in range(count):
        text, runs = random_script(random.Random(seed))  # noqa: S311 - test data
        script.write_text(text, "utf-8")
        results = {loses(actions) for actions in runs}
        allowed = {1, 3} if len(results) > 1 else set(map(int, results))
        if review([DESIGN, script]).status not in allowed:
            yield text


def test_generated_scripts_agree_with_a_list_of_their_runs(tmp_path):
    assert [*disagreements(tmp_path, 100)] == []


def test_the_comparison_notices_a_review_that_forgets_a_branch(tmp_path, monkeypatch):
    monkeypatch.setattr(script_paths, "_agreeing", lambda *_: {})

    assert any(disagreements(tmp_path, 100))
