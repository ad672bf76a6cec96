"""Programs and stored files from version 0.4.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import io
import tarfile
from pathlib import Path

import networkx as nx
import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster, UndecidedWarning
from clusckpt.stateful import CoverageWarning
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import QueryVerdict, load_queries
from clusckpt_spec.formats.trace import ConformSettings
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.programs import python_package
from tests.support.releases.released import (  # noqa: F401 - `folder` is a fixture
    PROSE,
    RELEASED,
    STATUSES,
    as_json,
    by_fingerprint,
    documents,
    folder,
    has_all,
    in_folder,
    resume_quick_run,
    run,
    without_prose,
)

pytest_plugins = ["pytester"]

FILES = RELEASED / "0.4.0"
DESIGN = FILES / "cluster.yaml", FILES / "install.ps1"
FAULTS = ("block", "crash", "fail", "fail_restore", "lose_copy", "miss_copy", "terminate")

USER_TESTS = """
def test_without_results(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)

def test_failure(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", states={"SQL": "Failed"})
"""


@in_folder
def test_check_keeps_its_verdicts_and_fields():
    """The command and the function report the same failure, order and unreadable files."""
    paths = "0.4.0/trace.jsonl", "0.4.0/trace-failed.jsonl", "absent.jsonl"
    status = run(f"clusckpt check {' '.join(paths)} --format json --output now.json")
    report = clusckpt.check(*paths)
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "check.json")
    # Corrected in 0.6.0: an order within the skew is ordinary. The field `order` still has it.
    assert [one["kind"] for one in then["traces"][0].pop("assumptions")] == ["order"]
    # Corrected in 0.15.0: the write overlaps the stop, so its loss would have passed too.
    then["traces"][0]["rests_on"]["rules"].remove("CKPT-KB-SAVE-AT-OFFLINE")

    assert (status, report.status) == (2, 2)
    assert has_all(without_prose(now), without_prose(then))
    assert as_json(report) == now


@in_folder
def test_check_reports_a_lost_setting():
    """A report on one trace has the fields `lost_setting` and `recovery`."""
    now = as_json(clusckpt.check("0.4.0/trace-lost.jsonl", reading="windows-observed"))
    (then,) = documents(FILES / "check-lost.json")
    # Completed in 0.8.0: without a restore, the last line would show the offline change.
    # From 0.13.0 on, that does not test rule 3, because nothing moves.
    basis = then["traces"][0]["rests_on"]
    basis["rules"] = ["CKPT-KB-RESTORE-AT-ONLINE", *basis["rules"]]

    assert has_all(without_prose(now), without_prose(then))


def test_check_function_takes_traces_and_keywords():
    """`check` takes a `Trace` or a list, and the keywords of the command."""
    trace = clusckpt.load_trace(FILES / "trace-failed.jsonl")
    strict = clusckpt.check([trace], assume_failures=False, other_readings=False)
    lenient = clusckpt.check(trace, reading="mscs-page", assume_failures=True, evidence=True)

    assert (strict.status, strict.traces[0].verdict) == (1, "violates")
    assert (lenient.status, lenient.traces[0].verdict) == (0, "conforms")


def test_new_trace_fields_are_read():
    """ISO 8601 times, `extra`, lists of strings and the `conform` header keep their meaning."""
    *_, offline, write = clusckpt.load_trace(FILES / "trace.jsonl").lines
    header = clusckpt.load_trace(FILES / "trace-own-choice.jsonl").header
    choices = {"windows-observed": ("A6 succeeds-empty",)}

    assert (offline.at, write.at) == (1714557600, 1714557600.25)
    assert write.extra == {"request": [7, "x"]}
    assert write.event.value == RawValue("REG_MULTI_SZ", "61000000620000000000")
    assert header.conform == ConformSettings(choices, settled=True)


def test_review_keeps_its_fingerprints():
    """A pasted key and a script give the same finding, and the new warnings keep their IDs."""
    now = as_json(clusckpt.review(*DESIGN))
    (then,) = documents(FILES / "review.json")

    assert has_all(by_fingerprint(now["findings"]), by_fingerprint(then["findings"]))
    assert {(advice["id"], advice["fingerprint"]) for advice in now["advice"]} >= {
        (advice["id"], advice["fingerprint"]) for advice in then["advice"]
    }


def test_review_function_repairs_and_renders():
    """`review` takes the kind of repair, and `review_html` takes a cluster or several paths."""
    cluster = clusckpt.load_cluster(DESIGN[0])
    nodes = ("N1", "N2", "N3", "N4")
    resources = tuple(replace(item, possible_owners=nodes) for item in cluster.resources[:2])
    cluster = replace(cluster, nodes=nodes, resources=resources)
    by_names, by_owners = (clusckpt.review(cluster, repair=kind) for kind in ("names", "owners"))
    document = clusckpt.review(*DESIGN, witness=True)

    assert (bool(by_names.findings[0].repair.names), by_names.findings[0].repair.owners) == (
        True,
        (),
    )
    assert (by_owners.findings[0].repair.names, bool(by_owners.findings[0].repair.owners)) == (
        (),
        True,
    )
    assert by_names.findings[0].fingerprint in clusckpt.review_html(by_names, cluster)
    assert document.findings[0].fingerprint in clusckpt.review_html(document, *DESIGN)


def test_collision_graph_takes_paths_and_can_be_saved():
    """The graph of several files survives a round trip through GraphML."""
    saved = io.BytesIO()
    nx.write_graphml(clusckpt.collision_graph(*DESIGN), saved)
    graph = nx.parse_graphml(saved.getvalue())
    names = graph.nodes(data="name")
    edges = {(names[a], relation, names[b]) for a, b, relation in graph.edges(data="relation")}

    assert ("Reports", "checkpoints", "Software\\Acme\\Billing\\Reports") in edges


def test_oracle_assumes_a_failure_only_on_request():
    """With `assume_failures`, the oracle lists the assumption instead of raising `RuleBroken`."""
    strict = CheckpointOracle([WINDOWS_OBSERVED])
    lenient = CheckpointOracle([WINDOWS_OBSERVED], assume_failures=True)
    strict.begin(SmallCluster())
    lenient.begin(SmallCluster())
    lenient.saw("OnlineClusterResource", resource="SQL", states={"SQL": "Failed"})

    assert [(item.kind, item.line) for item in lenient.assumptions] == [("resource failure", 2)]
    with pytest.raises(RuleBroken):
        strict.saw("OnlineClusterResource", resource="SQL", states={"SQL": "Failed"})


def test_warnings_keep_their_types():
    """`warn` warns about a test that decided nothing, or fails it on request."""
    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    oracle.begin(SmallCluster())

    assert issubclass(CoverageWarning, UserWarning)
    with pytest.warns(UndecidedWarning):
        oracle.warn()
    with pytest.raises(AssertionError):
        oracle.warn(fail=True)


@pytest.mark.parametrize(
    ("options", "failed"),
    [
        ("", "test_failure"),
        ("--clusckpt-assume-failures --clusckpt-fail-undecided", "test_without_results"),
        (
            "-o clusckpt_assume_failures=true -o clusckpt_fail_undecided=true",
            "test_without_results",
        ),
    ],
)
def test_plugin_options(pytester, options, failed):
    """The flags and the ini settings allow a failed resource, and fail an undecided test."""
    pytester.makepyfile(USER_TESTS)
    recorder = pytester.inline_run("-W", "default", *options.split())

    assert [report.head_line for report in recorder.getfailures()] == [failed]


@in_folder
def test_step_properties_keep_their_verdicts_and_fields():
    """Step properties and queries from a loop keep their names, verdicts and counterexamples."""
    status = run(
        "clusckpt prove --invariant 0.4.0/questions.py --reading mscs-page --steps 1"
        " --without faults --counterexamples found --format json --output now.json"
    )
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "queries.json")
    prose = PROSE | {"assumptions"}

    assert status == 1
    assert has_all(without_prose(now, prose), without_prose(then, prose))
    assert all(Path(result["trace"]).is_file() for result in now if result["trace"])


def test_query_without_actions():
    """`without` takes the name of each fault, and `steps` limits the search."""
    query, _ = load_queries(FILES / "without_faults.py")
    violated = check_invariant(query, steps=2)
    proved = check_invariant(query, without=FAULTS)

    assert (violated.verdict, violated.assumptions) == (QueryVerdict.VIOLATED, ())
    assert violated.steps == ("add_checkpoint", "lose_copy")
    assert (proved.verdict, bool(proved.assumptions)) == (QueryVerdict.PROVED, True)


def test_query_about_a_design():
    """`design` and `resources` select two resources that share no key."""
    (query,) = load_queries(FILES / "own_data.py")
    result = check_invariant(query, design=DESIGN[0], resources=["Payroll", "Reports"])

    assert (result.verdict, bool(result.assumptions)) == (QueryVerdict.PROVED, True)


@in_folder
def test_certificates_are_accepted(capsys):
    """No stored certificate is rejected.

    The set was reduced to one system, so it is not a pass.
    """
    with tarfile.open(FILES / "certificates.tar.xz") as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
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

    assert status == (1 if failures else 0)
    assert "52" in first.split()
    assert [line for line in failures if any(f" {name}: " in line for name in names)] == []


@pytest.mark.gate_cases("violates")
@in_folder
@pytest.mark.parametrize("verdict", STATUSES)
def test_half_finished_quick_run_resumes(verdict):
    """A `quick/2` run keeps its saved results, and its `check` command repeats the verdict."""
    now, verdicts, expected = resume_quick_run(FILES, verdict)

    assert (now["suite"], now["resumed"]) == ("quick/2", True)
    # That release skipped these two cases, only because the adapter refuses dependencies.
    assert has_all(verdicts, expected | {"nested-roots": "conforms", "many-roots": "conforms"})
    assert run((now["findings"][-1] if STATUSES[verdict] else now)["check"]) == STATUSES[verdict]
