"""A `conform` run ends with its verdict, and that verdict is about the build that ran."""

import json
import lzma
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.cli import conform_runner
from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.conformance.reports import artifacts
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites import quick, shrinking
from clusckpt.testkit.conformance.suites.quick_cases import CASES, SUITE
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run
from tests.support.samples import TEST_DATA
from tests.support.testkit.conformance.limited_systems import NoRestore, Replicator

TESTS = Path(__file__).parents[2]
CORRECT = (TESTS.parent / "docs" / "examples" / "adapter.py").read_text(encoding="utf-8")
NO_CAPTURE = CORRECT.replace("] = value\n        self.capture(self.running)\n", "] = value\n")
NO_RESTORE = CORRECT.replace("others | deepcopy(self.copies[resource, root])", "self.keys[node]")
FIRST, SECOND, THIRD = NAMES = (
    "move-right-after-a-change",
    "offline-change-overwritten",
    "instances-share-a-key",
)
FAILS_ON_REQUEST = CORRECT.replace(
    'if method == "initialize":',
    f'if "{SECOND}" in params.get("resource", "") and __import__("os").getenv("BROKEN"):\n'
    '            sys.exit(5)\n        if method == "initialize":',
)
PROGRESS = Path("clusckpt-quick", "progress.json")
ADAPTER = ("--", sys.executable, "adapter.py")


@pytest.fixture(autouse=True)
def _three_cases_in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(quick, "CASES", [case for case in CASES if case.name in NAMES])
    # Deciding ambiguities is slow, and tested elsewhere.
    monkeypatch.setattr(quick, "AMBIGUITIES", {})
    install(CORRECT)


def install(source):
    """Replace the adapter. The command line stays the same."""
    Path("adapter.py").write_text(source, encoding="utf-8")


def suite(*options, adapter=ADAPTER):
    """Run the quick suite; return the result, the JSON report and the verdict of each case."""
    done = run("conform", "--suite", "quick", "--format", "json", *options, *adapter)
    document = json.loads(done.stdout)
    return done, document, [case["verdict"] for case in document["cases"]]


def interrupt(patch, owner, name, after=0):
    """Press Ctrl-C when a method has been called some number of times. Return the mock."""
    original = getattr(owner, name)

    def call(*arguments, **options):
        mock()
        if mock.call_count > after:
            raise KeyboardInterrupt
        return original(*arguments, **options)

    mock = Mock()
    patch.setattr(owner, name, call)
    return mock


def interrupted_suite(monkeypatch, *options, adapter=ADAPTER):
    """Leave the progress of a run that finished one case."""
    with monkeypatch.context() as patch:
        interrupt(patch, Session, "run_program", after=1)
        done, _, verdicts = suite(*options, adapter=adapter)
    assert (done.returncode, verdicts[1:]) == (130, ["undecided"] * 2)


def test_finished_run_is_not_resumed_even_if_it_ends_before_its_report(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(conform_runner, "write_artifacts", Mock(side_effect=SystemExit(9)))
        assert run("conform", "--suite", "quick", *ADAPTER).returncode == 9

    assert not PROGRESS.exists()


@pytest.mark.long
@pytest.mark.parametrize("released", ["quick/1", "quick/2", "quick/3"])
def test_finished_run_of_a_release_is_not_resumed(released, monkeypatch):
    """Those releases kept the progress while they sliced, and did not identify the adapter."""
    with monkeypatch.context() as patch:
        patch.setattr(Path, "unlink", Mock())
        suite()
    # The release had no later case for this adapter, but the current suite has.
    later = [case for case in CASES if case.name in {"dependency-order", "large-values"}]
    monkeypatch.setattr(quick, "CASES", [*quick.CASES, *later])
    saved = json.loads(PROGRESS.read_bytes())
    old = {"run": saved["run"].replace(SUITE, released), "traces": saved["traces"]}
    PROGRESS.write_text(json.dumps(old), encoding="utf-8")
    install(NO_RESTORE)
    done, document, _ = suite()

    assert (done.returncode, document["suite"], "resumed" in document) == (1, SUITE, False)
    assert "starting again: the saved run was finished" in done.stderr


def test_resumed_report_says_which_cases_ran_earlier_and_when(monkeypatch):
    interrupted_suite(monkeypatch)
    (time,) = json.loads(PROGRESS.read_bytes())["times"].values()
    done = run("conform", "--suite", "quick", "--timeout", "99", *ADAPTER)

    assert done.returncode == 0
    assert f"unfinished run gave 1 of 3 results, the first at {time}" in done.stdout
    assert f"{FIRST} (ran at {time})\n" in done.stdout
    assert done.stdout.count("(ran at") == 1


@pytest.mark.long(keep=["name"])
@pytest.mark.parametrize(
    ("source", "arguments", "reason"),
    [
        (CORRECT, (), "adapter.py changed"),
        (None, ("--skip", THIRD), "another command line"),
        (None, ("--reading", "kb174070"), "another command line"),
        (None, ("--key-prefix", "Software\\Other"), "the saved progress is of"),
        (CORRECT.replace('"Example"', '"Other"'), (), "the saved progress is of"),
        (CORRECT.replace(', "stored"]}', "]}"), (), "other capabilities"),
    ],
    ids=["file", "skip", "reading", "prefix", "name", "capabilities"],
)
def test_another_build_or_command_line_starts_again(source, arguments, reason, monkeypatch):
    """The saved violation must not count against a fixed adapter."""
    install(NO_RESTORE)
    interrupted_suite(monkeypatch)
    if source:
        install(source)
    done, document, verdicts = suite(*arguments)

    assert reason in done.stderr
    assert "resumed" not in document
    assert verdicts[0] == ("conforms" if source else "violates")


def test_another_adapter_argument_starts_again(monkeypatch):
    interrupted_suite(monkeypatch)

    assert "resumed" not in suite(adapter=(*ADAPTER, "--new"))[1]


def test_log_file_of_the_adapter_does_not_prevent_resuming(monkeypatch):
    install(f'import sys; print(1, file=open(sys.argv[1], "a"), flush=True)\n{CORRECT}')
    Path("log").touch()
    with monkeypatch.context() as patch:
        # The adapter writes its log during every case, too.
        real = Session.run_program
        patch.setattr(
            Session,
            "run_program",
            lambda *arguments, **options: (
                Path("log").write_text("case", encoding="utf-8") and real(*arguments, **options)
            ),
        )
        interrupted_suite(monkeypatch, adapter=(*ADAPTER, "log"))

    assert suite(adapter=(*ADAPTER, "log"))[1]["resumed"] is True


def test_later_cases_run_after_a_fault_and_only_the_failed_one_is_repeated(monkeypatch):
    install(FAILS_ON_REQUEST)
    monkeypatch.setenv("BROKEN", "1")
    first, _, verdicts = suite()
    monkeypatch.delenv("BROKEN")
    second, document, _ = suite()

    assert (first.returncode, verdicts) == (3, ["conforms", "undecided", "conforms"])
    assert second.returncode == 0
    assert ["earlier" in case for case in document["cases"]] == [True, False, True]


@pytest.mark.parametrize(
    ("source", "options", "status", "expected"),
    [
        (CORRECT, ("--case", SECOND), 0, ["skipped", "conforms", "skipped"]),
        (CORRECT, ("--skip", SECOND), 3, ["conforms", "skipped", "conforms"]),
        (CORRECT, ("--case", FIRST, "--skip", FIRST), 3, ["skipped"] * 3),
        (NO_RESTORE, ("--skip", SECOND), 1, ["violates", "skipped", "violates"]),
        (
            CORRECT.replace('    "OfflineClusterResource"', "    #"),
            ("--case", FIRST, "--case", SECOND),
            3,
            ["conforms", "skipped", "skipped"],
        ),
    ],
    ids=["case", "skip", "nothing", "violation", "unsupported"],
)
def test_skipped_case_is_never_a_pass(source, options, status, expected):
    install(source)
    done, _, verdicts = suite(*options)

    assert (done.returncode, verdicts) == (status, expected)


@pytest.mark.parametrize("option", ["--case", "--skip"])
def test_case_names_are_validated_before_the_run(option):
    misspelled = run("conform", "--suite", "quick", option, FIRST[:-1], "--", "no-such-adapter")
    random = run("conform", option, FIRST, *ADAPTER)

    assert (misspelled.returncode, random.returncode) == (2, 2)
    assert f'did you mean "{FIRST}"' in misspelled.stderr


def test_dry_run_lists_the_selected_cases():
    done = run("conform", "--suite", "quick", "--dry-run", "--case", SECOND)

    assert f"Cases:\n  {SECOND}\n\n" in done.stdout


def test_library_selects_cases_too():
    assert clusckpt.conform(Replicator, suite="quick", cases=[FIRST]).programs == 1
    assert clusckpt.conform(Replicator, suite="quick", skip=[FIRST]).verdict == "undecided"
    for arguments in ({"cases": [FIRST]}, {"suite": "quick", "skip": FIRST}, {"max_shrinks": -1}):
        with pytest.raises(UnusableInput):
            clusckpt.conform(Replicator, **arguments)


@pytest.mark.long
def test_slices_come_before_the_verdict_and_only_one_failure_is_printed(monkeypatch):
    install(NO_RESTORE)
    written, report = [], conform_runner.report

    def late_report(*arguments):
        written.extend(Path("clusckpt-quick").glob("*.slice.jsonl"))
        return report(*arguments)

    monkeypatch.setattr(conform_runner, "report", late_report)
    done = run("conform", "--suite", "quick", *ADAPTER)
    rules = {
        line.split()[2].rstrip(",")
        for line in done.stdout.splitlines()
        if line.startswith("  violates")
    }

    assert {path.name.split(".")[0].rstrip("-23") for path in written} == rules
    assert len(written) == len(rules) == done.stderr.count("slicing the trace")
    assert done.stdout.count("   sources ") == 1
    assert "2 more cases failed" in done.stdout
    assert "   check    clusckpt check" in done.stdout


def test_passing_run_slices_nothing():
    """Its differences from other readings are not violations."""
    done = run("conform", "--model", "windows-observed", "--suite", "quick")
    names = [path.name for path in Path("clusckpt-quick").iterdir()]

    assert done.returncode == 0
    assert any(name.startswith("reading-") for name in names)
    assert not any("slice" in name for name in names)


def test_bug_of_the_how_to_gets_a_slice_and_a_vector():
    install(NO_CAPTURE)
    done = run("conform", "--budget", "20", "--max-shrinks", "3", "--artifacts", "art", *ADAPTER)
    (sliced,) = Path("art").glob("*.slice.jsonl")

    assert (done.returncode, "warning" in done.stderr) == (1, False)
    assert len([*Path("art").glob("*.vector.json")]) == 1
    assert run("check", sliced).returncode == 1


@pytest.mark.long(keep=["1-357"])
@pytest.mark.parametrize(("units", "lines"), [(artifacts.SLICE_UNITS, 6), (1, 357)])
def test_long_trace_is_sliced_within_the_budget(units, lines):
    """Several values are wrong at once, and too many results are allowed to list them."""
    packed = (TEST_DATA / "traces/slow-to-decide/slow-to-slice.jsonl.xz").read_bytes()
    Path("long.jsonl").write_bytes(lzma.decompress(packed))
    trace = clusckpt.load_trace("long.jsonl")
    why_no_vector = artifacts.slice_trace(trace, WINDOWS_OBSERVED, Path(), "long", units)

    assert len(clusckpt.load_trace("long.slice.jsonl").lines) == lines
    assert bool(why_no_vector) is (lines > artifacts.MAX_VECTOR_LINES)


def test_shrinking_stops_at_its_limit_with_the_best_program_so_far():
    sizes = []
    for limit in (0, 3, 1000):
        document = clusckpt.conform(NoRestore, max_shrinks=limit, readings=["windows-observed"])
        (finding,) = document.findings
        sizes.append(len("".join(finding.trace)))

        assert document.executions <= document.programs + limit + 2
        assert finding.partly_shrunk is (limit == 3)
        assert ("raise max_shrinks" in str(document)) is (limit == 3)
        assert ("raise --max-shrinks" in "".join(text(document))) is (limit == 3)
        assert "--artifacts FOLDER saves the full trace" in "".join(text(document))
    assert sizes[0] > sizes[1] >= sizes[2]


@pytest.mark.long
def test_database_lets_the_next_run_continue_shrinking():
    install(NO_RESTORE)
    command = ("conform", "--max-shrinks", "7", "--database", "saved", "--format", "json")
    sizes = [
        len("".join(json.loads(run(*command, *ADAPTER).stdout)["findings"][0]["trace"]))
        for _ in range(2)
    ]

    assert sizes[1] < sizes[0]


@pytest.mark.long(keep=["options0"])
@pytest.mark.parametrize("options", [(), ("--suite", "quick", "--shrink")])
def test_first_ctrl_c_ends_shrinking_and_reports_the_violation(options, monkeypatch):
    install(NO_RESTORE)
    shrink = interrupt(monkeypatch, shrinking, "shrink_program")
    done = run("conform", *options, "--artifacts", "art", *ADAPTER)

    assert (done.returncode, shrink.call_count) == (130, 1)
    assert done.stdout.startswith("violates")
    assert "Shrinking was stopped early" in done.stdout
    assert "slicing" not in done.stderr


@pytest.mark.long(keep=["*.artifacts-minimize_trace"])
@pytest.mark.parametrize(
    ("owner", "name"), [(artifacts, "minimize_trace"), (ProcessSystem, "_shut_down")]
)
def test_ctrl_c_after_the_last_case_does_not_cost_the_verdict(owner, name, monkeypatch):
    install(NO_RESTORE)
    mock = interrupt(monkeypatch, owner, name)

    assert suite()[1]["verdict"] == "violates"
    assert mock.call_count == 1


def test_messages_of_the_adapter_stay_text():
    document = clusckpt.conform(Replicator, suite="quick", cases=[FIRST])
    lines = replace(document, refusals={"reset": "one\ntwo \x1b[2J"}).lines(coverage=True)

    assert "some clusters were refused: one\\u000atwo \\u001b[2J" in lines
    assert all(line.isprintable() for line in lines)
