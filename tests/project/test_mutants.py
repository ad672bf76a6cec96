"""Mutation testing of the example cluster: drawing, running and counting mutants."""

from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.support.mutants import __main__ as mutants
from tests.support.mutants.source import Mutant, possible_mutations, sample_mutations
from tests.support.mutants.trial import Outcome, Trial, run_conform

MODULE = '''"""A module."""

Names = dict[str, int]


def first(names: Names, least: int = 2) -> str | None:
    """The first name that has the least number."""
    for name in names:
        if names[name] == least:
            return name
    return None
'''
LEAST = """\
-def first(names: Names, least: int = 2) -> str | None:
+def first(names: Names, least: int = 3) -> str | None:"""
OTHER_NAME = """\
-        if names[name] == least:
+        if names[name] != least:"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A package with one module in it."""
    package = tmp_path / "package"
    package.mkdir()
    (package / "__init__.py").touch()
    (package / "names.py").write_text(MODULE, encoding="utf-8")
    return package


def test_mutants_change_only_executable_code(folder: Path) -> None:
    possible = [one.mutant() for one in possible_mutations(folder)]

    assert possible == [
        Mutant("names.py", "", "-Names = dict[str, int]\n+Names = None"),
        Mutant("names.py", "first", LEAST),
        Mutant("names.py", "first", OTHER_NAME),
    ]
    assert [one.line for one in possible] == [3, 6, 9]
    assert list(possible_mutations(folder, ["names.py"])) == []


@pytest.mark.long
def test_sampled_mutants_pass_the_type_checker(folder: Path) -> None:
    """Mutants with type errors are skipped, and the same seed gives the same sample."""
    possible = list(possible_mutations(folder))
    everything = [one.mutant().line for one in sample_mutations(folder, possible, 3, seed=0)]
    one = [one.mutant().line for one in sample_mutations(folder, possible, 1, seed=0)]

    assert sorted(everything) == [6, 9]
    assert one == everything[:1]


@pytest.mark.long
@pytest.mark.parametrize(
    ("changed", "trial"),
    [
        ({}, Trial(Outcome.SURVIVED, "left out: nothing")),
        ({"status.py": "SUCCESS = 1"}, Trial(Outcome.VIOLATION, "CKPT-ONLINE-STATES")),
    ],
)
def test_original_survives_and_mutant_is_killed(changed: dict[str, str], trial: Trial) -> None:
    """The example cluster passes unchanged, and fails with a wrong success code."""
    assert run_conform(mutants.SMALL_CLUSTER, changed, ["--budget", "1"]) == trial


@pytest.mark.long
def test_adapter_startup_failure_kills_the_mutant() -> None:
    """Without a report, the test kit's message is recorded as the fault."""
    trial = run_conform(mutants.SMALL_CLUSTER, {"service.py": ""})

    assert trial.outcome is Outcome.FAULT
    assert "the adapter exited with status 0 before responding" in trial.about


def test_timed_out_mutant_counts_as_survived() -> None:
    trial = run_conform(mutants.SMALL_CLUSTER, {}, limit_s=0.1)

    assert trial == Trial(Outcome.SURVIVED, "nothing was found in 0.1 s")


def test_campaign_reports_survivors_and_can_retry_them(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Survivors are reported with their lines, and a rerun can be limited to them."""
    texts: list[str] = []

    def fake_conform(_: Path, changed: dict[str, str], options: Sequence[str]) -> Trial:
        assert options == ["--budget", "1"]
        texts.extend(changed.values())
        outcome = Outcome.FAULT if "Names = None" in str(changed) else Outcome.SURVIVED
        return Trial(outcome, "left out: NodeCrash 2" if "!=" in str(changed) else "")

    harmless = Mutant("names.py", "first", LEAST)
    monkeypatch.setattr(mutants, "SMALL_CLUSTER", folder)
    monkeypatch.setattr(
        mutants, "sample_mutations", lambda _, possible, number, __: [*possible][:number]
    )
    monkeypatch.setattr(mutants, "run_conform", fake_conform)
    monkeypatch.setattr(mutants, "harmless_mutants", lambda: {harmless: "nobody calls it without"})
    results = ["--results", str(folder / "results.jsonl")]
    mutants.main([*results, "--", "--budget", "1"])
    first, tried_first = capsys.readouterr().out, len(texts)
    mutants.main([*results, "--again", "missed", "--", "--budget", "1"])

    assert (
        first
        == f"""names.py:9 first
{OTHER_NAME}
  left out: NodeCrash 2

3 mutants: 0 found by a violation, 1 by a fault, 1 harmless, 1 missed
found: 50.0% of the 2 that are not harmless
"""
    )
    assert capsys.readouterr().out == first
    assert tried_first == 3
    assert [text.count("!=") for text in texts[3:]] == [1]


def test_campaign_aborts_if_unmodified_cluster_fails(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Otherwise, wrong options would kill every mutant."""
    monkeypatch.setattr(mutants, "run_conform", lambda *_: Trial(Outcome.FAULT, "no such option"))

    assert mutants.main([]) == 2
    assert capsys.readouterr().out == "The unmodified cluster does not conform: no such option\n"


def test_harmless_mutants_have_reasons_and_match_the_source() -> None:
    known = mutants.harmless_mutants()
    gone = [
        mutant
        for mutant in known
        for line in mutant.diff.splitlines()
        if line.startswith("-")
        and line[1:] not in (mutants.SMALL_CLUSTER / mutant.file).read_text(encoding="utf-8")
    ]

    assert gone == []
    assert all(known.values())
