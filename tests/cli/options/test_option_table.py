"""Every option does what it says, and changes nothing else. The table is in `option_table`."""

import re
import shlex

import pytest
from typer.core import TyperOption
from typer.main import get_command

from clusckpt.cli.app import SUMMARIES, app
from tests.support.cli.option_runs import Runner, write_inputs
from tests.support.cli.option_table import ARGUMENT_NAMES, MODES, PRESENTATION, SAMPLES, VERDICTS


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    return write_inputs(tmp_path_factory.mktemp("in"))


@pytest.fixture
def runner(inputs, tmp_path, monkeypatch):
    return Runner(inputs, tmp_path, monkeypatch)


def parameters(command):
    params = get_command(app).get_command(None, command).params
    return {name: param for param in params for name in (*param.opts, *param.secondary_opts)}


def sample(command, option):
    value = SAMPLES[command][option]
    return f"{option} {value}" if option.startswith("--") else value


def warned(stderr):
    lists = re.findall(r"^warning: not used .*?: (.*)$", stderr, re.MULTILINE)
    return [name for names in lists for name in names.split(", ")]


@pytest.mark.parametrize("command", SUMMARIES)
def test_the_table_has_every_option(command):
    statuses = {status for line, status in VERDICTS if line.split()[0] == command}

    assert SAMPLES[command].keys() == parameters(command).keys()
    assert any(mode.line.split()[0] == command for mode in MODES)
    assert statuses > {0}


def treatment(option, before, after):
    if after.status == 2:
        return "refused"
    is_same = (after.status, after.output) == (before.status, before.output)
    if ARGUMENT_NAMES.get(option, option) in warned(after.stderr):
        return "unused" if is_same else "used despite the warning"
    return "implied" if is_same and after.calls == before.calls else "used"


@pytest.mark.long(
    keep=["*.json in/cluster.log", "vectors -*", "rules 1 --format json", "export --to script"]
)
@pytest.mark.parametrize("mode", MODES, ids=lambda mode: mode.line)
def test_an_option_is_used_refused_or_named_in_a_warning(runner, mode):
    command, *words = mode.line.split()
    options = [option for option in SAMPLES[command] if option not in words]
    before = runner.run(mode.line)

    found = {
        option: treatment(option, before, runner.run(f"{mode.line} {sample(command, option)}"))
        for option in options
    }

    assert (before.status != 2, warned(before.stderr)) == (True, []), before.stderr
    assert runner.run(mode.line) == before, "otherwise every option would seem to be used"
    assert {option: kind for option, kind in found.items() if kind != mode.treatment(option)} == {}


@pytest.mark.long(keep=["conform -*"])
@pytest.mark.parametrize(("line", "status"), VERDICTS)
def test_presentation_and_scheduling_do_not_change_the_status(runner, line, status):
    command = line.split()[0]
    options = sorted(PRESENTATION.intersection(SAMPLES[command]) - {"--format"}, reverse=True)

    def is_accepted(*added):
        done = runner.run(" ".join((line, *added)), passes=status == 0)
        assert done.status in {status, 2}, added
        return done.status == status

    assert is_accepted()
    together = []
    for added in (sample(command, option) for option in options):
        if is_accepted(added) and (not together or is_accepted(*together, added)):
            together.append(added)
    for form in formats(command):
        is_accepted(f"--format {form}")
        is_accepted(f"--format {form}", *together)
    assert together


def formats(command):
    option = parameters(command).get("--format")
    return type(option.default) if option else ()


@pytest.mark.parametrize("command", SUMMARIES)
def test_a_value_that_a_repeated_option_replaces_is_named(command, capsys):
    required = {"check": ["trace"], "export": ["--to", "cluster"]}.get(command, [])
    parser = get_command(app).get_command(None, command)
    for option, param in parameters(command).items():
        if isinstance(param, TyperOption) and not (param.is_flag or param.multiple):
            dropped = option + " dropped" * param.nargs
            kept = sample(command, option)

            parser.make_context(command, [*required, *shlex.split(f"{dropped} {kept} {kept}")])

            names = warned(capsys.readouterr().err)
            assert [name for name in names if name != option] == [dropped]


@pytest.mark.parametrize(
    ("line", "dropped"),
    [
        ("conform adapter --budget 5 --budget 60s --budget 7", ["--budget 5"]),
        ("conform adapter --no-shrink --shrink", ["--no-shrink"]),
        ("conform --seed 1 --reading mscs-page --reading kb174070 -- adapter --seed 2", []),
        ("gallery --budget 5s --budget 7s", ["--budget 5s"]),
        ("explain --then start --now N1=1 --now N2=2 --now n1=3", ["--now N1=1"]),
    ],
)
def test_a_repeatable_option_names_only_the_values_that_it_drops(runner, line, dropped):
    assert warned(runner.run(line).stderr) == dropped
