"""Programs and stored files from version 0.5.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json
import lzma
import sys
import tarfile
from pathlib import Path
from typing import get_args

import msgspec
import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.stateful import CheckpointMachine, clusters
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import load_queries
from clusckpt_spec.formats.check import AssumptionKind
from clusckpt_spec.formats.conformance import ConformanceReport
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.programs import python_package
from tests.support.releases.released import (  # noqa: F401 - a fixture
    PROSE,
    RELEASED,
    STATUSES,
    Forgetful,
    Replicator,
    as_json,
    documents,
    folder,
    has_all,
    in_folder,
    logged_adapter,
    resume_quick_run,
    run,
    without_prose,
)

pytest_plugins = ["pytester"]

FILES = RELEASED / "0.5.0"
ROOT = "Software\\Acme"
WORDING = PROSE | {"advice", "formula", "sentence", "source", "told"}
"""JSON fields whose wording may change."""

USER_TEST = r"""
def test_lost_write(checkpoint_cluster, checkpoint_oracle):
    key = "Software\\Acme"
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL")
    checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
    checkpoint_oracle.saw("CaptureDelayPasses", stored={"SQL": {key: {key: {"Port": 1}}}})
"""


def keeps_fields(now, name):
    """Return whether a document has all of a stored one, apart from the wording."""
    (then,) = documents(FILES / name)
    return has_all(without_prose(now, WORDING), without_prose(then, WORDING))


def field_types(record):
    """Return the type of each field of a JSON object."""
    return {name: type(value) for name, value in record.items()}


def record_lost_write(oracle):
    """Record a write that is not captured, which only a pending start explains."""
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL")
    oracle.saw("RegSetValueEx", node="N1", key=ROOT, name="Port", value=2)
    oracle.saw("CaptureDelayPasses", stored={"SQL": {ROOT: {ROOT: {"Port": 1}}}})


@in_folder
def test_check_keeps_its_assumptions():
    """A late capture and a pending start pass, each with an assumption of its kind."""
    paths = "0.5.0/trace-late.jsonl", "0.5.0/trace-pending.jsonl"
    now = as_json(clusckpt.check(*paths, reading="windows-observed"))
    (then,) = documents(FILES / "check.json")
    # Corrected in 0.8.0: neither trace changes a key while its resource is offline.
    for trace in then["traces"]:
        trace["rests_on"]["rules"].remove("CKPT-OFFLINE-OVERWRITTEN")

    assert has_all(without_prose(now, WORDING), without_prose(then, WORDING))
    assert {"late capture", "unusual run"} <= set(get_args(AssumptionKind))


@in_folder
def test_strict_check_keeps_its_verdict_and_fields():
    """The command and the function fill `strict` and `violations`, and `again` is strict too."""
    path = "0.5.0/trace-pending.jsonl"
    status = run(f"clusckpt check {path} --strict --budget 2 --format json --output now.json")
    (now,) = documents(Path("now.json"))

    assert status == 1
    assert keeps_fields(now, "check-strict.json")
    assert as_json(clusckpt.check(path, strict=True, budget=2)) == now
    assert run(now["traces"][0]["again"]) == 1


def test_exhausted_budget_is_undecided():
    """`budget` takes a fraction."""
    report = clusckpt.check(FILES / "trace-late.jsonl", budget=1e-6)

    assert (report.status, report.traces[0].verdict) == (3, "undecided")


@pytest.mark.parametrize(("delay", "status"), [(5, 1), (45, 0), (None, 0)])
def test_capture_delay_is_in_seconds(delay, status):
    """A change that is not stored after 30 seconds violates only a shorter `capture_delay`."""
    trace = clusckpt.load_trace(FILES / "trace-delay.jsonl")
    changed = replace(trace, header=replace(trace.header, capture_delay=delay))
    report = clusckpt.check(changed, other_readings=False)

    assert trace.header.capture_delay == 5
    assert (report.status, report.traces[0].assumptions) == (status, ())


@in_folder
def test_diagnose_adds_to_the_report(capsys):
    """`--diagnose` prints more than the violation."""
    run("clusckpt check 0.5.0/trace-lost.jsonl")
    plain = capsys.readouterr().out
    run("clusckpt check 0.5.0/trace-lost.jsonl --diagnose")
    diagnosed = capsys.readouterr().out

    assert plain.splitlines()[0] == diagnosed.splitlines()[0]
    assert len(diagnosed) > len(plain)


def test_strict_oracle_rejects_an_assumption():
    """`check` raises the violation in strict mode; otherwise `all_assumptions` keeps the cause."""
    strict = CheckpointOracle([WINDOWS_OBSERVED], strict=True)
    lenient = CheckpointOracle([WINDOWS_OBSERVED])
    record_lost_write(strict)
    record_lost_write(lenient)
    lenient.begin(SmallCluster())

    assert not lenient.assumptions
    assert [(item.kind, item.line) for item in lenient.all_assumptions] == [("pending", 2)]
    with pytest.raises(RuleBroken) as broken:
        strict.check()
    assert broken.value.rule == "CKPT-CAPTURE-ONLINE"


@pytest.mark.parametrize("convert", [Path, str, clusckpt.load_cluster])
def test_oracle_begins_with_a_cluster_or_its_file(convert):
    """`begin` takes a path, as a `Path` or a string, and a `Cluster`."""
    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    oracle.begin(convert(FILES / "cluster.yaml"))

    assert oracle.trace.header.cluster == clusckpt.load_cluster(FILES / "cluster.yaml")


@pytest.mark.parametrize(
    ("options", "failures"), [("", 0), ("--clusckpt-strict", 1), ("-o clusckpt_strict=true", 1)]
)
def test_plugin_options(pytester, options, failures):
    """The flag and the ini setting fail a test that needs an assumption."""
    pytester.makepyfile(USER_TEST)
    recorder = pytester.inline_run(*options.split())

    recorder.assertoutcome(passed=1 - failures, failed=failures)


@pytest.mark.filterwarnings("ignore::UserWarning")  # the example has no `wait`
def test_machine_draws_its_cluster_from_a_strategy():
    """`clusters(dependencies=False)` draws neither dependencies nor restricted owners."""
    drawn = []

    class Machine(CheckpointMachine):
        cluster = clusters(nodes=3, dependencies=False)

        def create_system(self, cluster, registry):
            drawn.append(cluster)
            return Replicator(cluster, registry)

    run_state_machine_as_test(
        Machine, settings=settings(max_examples=5, stateful_step_count=5, phases=[Phase.generate])
    )
    resources = [resource for cluster in drawn for resource in cluster.resources]

    assert {(item.dependencies, item.possible_owners) for item in resources} == {((), None)}


def test_conform_reports_without_shrinking():
    """`shrink=False` still reports the violation."""
    report = clusckpt.conform(Forgetful, budget=5, shrink=False)

    assert report.verdict == "violates"
    assert report.findings[0].rule in str(report)


def test_stored_conformance_report_is_printable():
    """Printing a report gives the text report, which starts with the verdict."""
    report = msgspec.json.decode((FILES / "conformance.json").read_bytes(), type=ConformanceReport)

    assert str(report).startswith("conforms")
    assert str(report) == "\n".join(report.lines())


def test_example_adapter_conforms():
    """The Python adapter of the release still passes."""
    report = clusckpt.conform([sys.executable, str(FILES / "adapter.py")], budget=3)

    assert (report.verdict, report.faults) == ("conforms", ())


@in_folder
def test_recreated_key_keeps_its_fingerprint():
    """A baseline that accepts the warning `key-recreated` still matches it."""
    now = as_json(clusckpt.review("0.5.0/cluster.yaml", "0.5.0/install.ps1"))
    (then,) = documents(FILES / "review.json")
    (warning,) = then["advice"]

    assert ("key-recreated", warning["fingerprint"]) in {
        (advice["id"], advice["fingerprint"]) for advice in now["advice"]
    }


@in_folder
def test_report_lists_an_output_that_failed(capsys):
    """`errors` names a file that cannot be written, and a violation keeps exit status 1."""
    Path("results", "findings.jsonl").mkdir(parents=True)
    status = run("clusckpt review --fleet designs --output results --jobs 1 --format json")
    (error,) = json.loads(capsys.readouterr().out)["errors"]

    assert status == 1
    assert "findings.jsonl" in error


@in_folder
@pytest.mark.parametrize("subject", ["A23", "CKPT-CAPTURE-ONLINE", "--advice key-recreated"])
def test_rules_list_their_sources(subject):
    """An ambiguity, a rule and a warning have `sources` with the same fields."""
    run(f"clusckpt rules {subject} --format json --output now.json")
    ((now,),), ((then,),) = documents(Path("now.json")), documents(FILES / "ambiguity.json")
    source, stored = now["sources"][0], then["sources"][0]

    assert source.keys() >= stored.keys()
    assert has_all(field_types(source["addresses"][0]), field_types(stored["addresses"][0]))


@in_folder
def test_ambiguity_keeps_its_fields():
    """Every field keeps its type, and the choices keep their names."""
    run("clusckpt rules A23 --format json --output now.json")
    ((now,),), ((then,),) = documents(Path("now.json")), documents(FILES / "ambiguity.json")

    assert has_all(field_types(now), field_types(then))
    assert {item["name"] for item in now["choices"]} >= {item["name"] for item in then["choices"]}


@in_folder
def test_queries_keep_their_verdicts_and_fields():
    """A file can use `for_all` and `there_exists`, and import a neighbour."""
    status = run(
        "clusckpt prove --invariant 0.5.0/questions.py --reading mscs-page --steps 1"
        " --counterexamples found --format json --output now.json"
    )
    (now,) = documents(Path("now.json"))

    assert status == 1
    assert keeps_fields(now, "queries.json")


def test_query_result_has_its_formula():
    """`formula` shows the query that was checked."""
    _, query = load_queries(FILES / "questions.py")

    assert "stored(r, p)" in check_invariant(query, steps=1).formula


@pytest.mark.gate_cases("0.5.0-*", "0.8.0-*")
@in_folder
@pytest.mark.parametrize(
    ("version", "count"), [("0.5.0", "52"), ("0.6.0", "58"), ("0.7.0", "58"), ("0.8.0", "58")]
)
def test_certificates_are_accepted(capsys, version, count):
    """No stored certificate is rejected.

    The set was reduced to one system, so it is not a pass.
    """
    with tarfile.open(RELEASED / version / "certificates.tar.xz") as archive:
        for member in archive:
            path = Path("stored", member.name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(archive.extractfile(member).read())
    python_package("cvc5")
    status = run("python -m clusckpt_proofs.recheck stored --jobs 1 --timeout 60")
    (manifest,) = documents(Path("stored", "manifest.json"))
    names = [item["name"] for item in manifest["obligations"]]
    names += [item["path"] for item in manifest["files"]]
    first, *lines = capsys.readouterr().out.splitlines()
    failures = [line for line in lines if line.startswith(("disagrees", "unknown", "unusable"))]

    assert status == 1
    assert count in first.split()
    assert [line for line in failures if any(f" {name}: " in line for name in names)] == []


@pytest.mark.repeated
@in_folder
@pytest.mark.parametrize("verdict", STATUSES)
def test_half_finished_quick_run_resumes(verdict):
    """A `quick/3` run keeps its saved results, and its `check` command repeats the verdict."""
    now, verdicts, expected = resume_quick_run(FILES, verdict)

    assert (now["suite"], now["resumed"]) == ("quick/3", True)
    assert has_all(verdicts, expected)
    assert run((now["findings"][-1] if STATUSES[verdict] else now)["check"]) == STATUSES[verdict]


@in_folder
def test_resumed_quick_run_keeps_the_refusals():
    """The report has the adapter's message from a case that is not run again."""
    saved = lzma.decompress((FILES / "progress-refused.json.xz").read_bytes())
    progress = json.loads(saved)
    Path("clusckpt-quick").mkdir()
    Path("clusckpt-quick", "progress.json").write_bytes(saved)
    status = run(
        f"clusckpt conform --suite quick --format json --output now.json -- {logged_adapter()}"
    )
    (now,) = documents(Path("now.json"))
    verdicts = {case["name"]: case["verdict"] for case in now["cases"]}
    sent = Path("requests.jsonl").read_text(encoding="utf-8")

    assert (status, now["suite"], now["resumed"]) == (0, "quick/3", True)
    assert has_all(verdicts, dict.fromkeys(progress["traces"], "conforms"))
    assert [name for name in progress["traces"] if name in sent] == []
    assert has_all(now["refusals"], progress["refusals"]["add-list-delete"])
