"""Everything that a release documented still works through the public API.

`tests/data/released/README.md` says where the names, the command lines and the files come from.
Names, options and fields may be added, but none may be removed.
"""

import io
import json
import re
import sys
from ast import literal_eval
from dataclasses import replace
from importlib.metadata import metadata
from importlib.resources import files
from inspect import signature
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

import msgspec
import pytest
from clusckpt.pytest_plugin.clusters import SmallCluster

from clusckpt import MSCS_PAGE_RULES, initial_state, replay, rulebook, step
from clusckpt.examples import two_nodes
from clusckpt.files.errors import UnusableInput
from clusckpt.oracle import Judgement, Silence, with_open_choices, with_silences
from clusckpt.pytest_plugin.oracle import CheckpointOracle, RuleBroken
from clusckpt_spec.formats.events import OnlineClusterResource, RegSetValueEx
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.readings import Product, UnknownReading, departures, reading
from tests.support.programs import python_package
from tests.support.releases.released import (
    RELEASED,
    RELEASES,
    by_fingerprint,
    documents,
    folder,  # noqa: F401 - a fixture
    has_all,
    run,
    started,
)
from tests.support.schemas import validator_for

NAMES = [
    line
    for release in RELEASES
    for line in (release / "interface.txt").read_text("utf-8").splitlines()
]
NAME = re.compile(r"(?P<path>[\w.:]+)(?:\((?P<arguments>.*)\))?(?: = (?P<value>.*))?")
COMMANDS = [
    line
    for release in RELEASES
    for line in (release / "commands.txt").read_text("utf-8").splitlines()
]
MODULES = (
    "clusckpt.parties",
    "clusckpt.predictions",
    "clusckpt.testkit.predictions",
    "clusckpt.testkit.systems",
    "clusckpt_proofs.exactness",
    "clusckpt_proofs.mutation",
    "clusckpt_proofs.recheck",
    "clusckpt_proofs.recheck.schema",
    "clusckpt_spec.formats.schemas",
    "clusckpt_spec.prose",
    "tests.benchmarks.detection",
    "tests.benchmarks.fleet",
    "tests.benchmarks.generators",
    "tests.benchmarks.histories",
    "tests.benchmarks.hives",
    "tests.benchmarks.line_costs",
    "tests.benchmarks.logs",
    "tests.benchmarks.oracle",
    "tests.benchmarks.proofs",
    "tests.benchmarks.review",
    "tests.benchmarks.start",
    "tests.campaign",
    "tests.hives",
    "tests.hives.against_hivex",
    "tests.installations",
    "tests.model.test_seven_rules_machine",
    "tests.mutants",
    "tests.oracle.factored.campaign",
    "tests.oracle.simulated_campaign",
    "tests.powershell",
    "tests.quick_gallery",
    "tests.rule_links",
    "tests.screenshot",
    "tests.slips",
    "tests.support.benchmarks.design_and_output",
    "tests.support.benchmarks.detection",
    "tests.support.benchmarks.fleet",
    "tests.support.benchmarks.generators",
    "tests.support.benchmarks.histories",
    "tests.support.benchmarks.oracle",
    "tests.support.benchmarks.plain_bugs",
    "tests.support.benchmarks.review",
    "tests.support.benchmarks.watch",
    "tests.support.campaign",
    "tests.support.causes",
    "tests.support.checking.bug_scenarios",
    "tests.support.contract_tests",
    "tests.support.explain.campaign",
    "tests.support.hives",
    "tests.support.hives.against_hivex",
    "tests.support.importers.printed_clusters",
    "tests.support.installations",
    "tests.support.mutants",
    "tests.support.oracle.factored.campaign",
    "tests.support.oracle.histories.agreement",
    "tests.support.oracle.histories.model_logs",
    "tests.support.oracle.simulated_campaign",
    "tests.support.powershell",
    "tests.support.proofs.design_questions",
    "tests.support.proofs.large_designs",
    "tests.support.route_matrix",
    "tests.support.rule_links",
    "tests.support.screenshot",
    "tests.support.simulation",
    "tests.support.verdict_mutants",
)
"""What released documents run with `python -m`. Many write files, or take long."""

DOCUMENTS = {
    "0.2.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.2.0/cluster.json": "clusckpt_spec.formats.cluster:Cluster",
    "0.2.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.2.0/fleet.json": "clusckpt_spec.formats.fleet:FleetSummary",
    "0.2.0/gallery.json": "clusckpt_spec.formats.gallery:GalleryReport",
    "0.2.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.2.0/stand-ins.json": "clusckpt_spec.formats.stand_ins:StandInFile",
    "0.2.0/vectors.json": "clusckpt_spec.formats.vectors:VectorFile",
    "0.3.0/cluster.yaml": "clusckpt_spec.formats.cluster:Cluster",
    "0.3.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.3.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.4.0/check-lost.json": "clusckpt_spec.formats.check:CheckReport",
    "0.4.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.4.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.4.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.5.0/check-strict.json": "clusckpt_spec.formats.check:CheckReport",
    "0.5.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.5.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.5.0/fleet.json": "clusckpt_spec.formats.fleet:FleetSummary",
    "0.5.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.6.0/check-lost.json": "clusckpt_spec.formats.check:CheckReport",
    "0.6.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.6.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.6.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.7.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.7.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.8.0/check-instances.json": "clusckpt_spec.formats.check:CheckReport",
    "0.8.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.8.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.8.0/review-owners.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.8.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.9.0/check-two-lines.json": "clusckpt_spec.formats.check:CheckReport",
    "0.9.0/check-warnings.json": "clusckpt_spec.formats.check:CheckReport",
    "0.9.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.9.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.9.0/review-providers.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.9.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.10.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.10.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.11.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.11.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.12.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.12.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.12.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.13.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.13.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.13.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.14.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.14.0/cluster.json": "clusckpt_spec.formats.cluster:Cluster",
    "0.14.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.14.0/fleet.json": "clusckpt_spec.formats.fleet:FleetSummary",
    "0.14.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.15.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.15.0/cluster.json": "clusckpt_spec.formats.cluster:Cluster",
    "0.15.0/conformance-named-values.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.15.0/conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "0.15.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.16.0/check.json": "clusckpt_spec.formats.check:CheckReport",
    "0.16.0/cluster.json": "clusckpt_spec.formats.cluster:Cluster",
    "0.16.0/review-remark.json": "clusckpt_spec.formats.review:ReviewDocument",
    "0.16.0/review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "baseline.yaml": "clusckpt_spec.formats.baseline:Baseline",
    "cluster.json": "clusckpt_spec.formats.cluster:Cluster",
    "conformance.json": "clusckpt_spec.formats.conformance:ConformanceReport",
    "fleet.json": "clusckpt_spec.formats.fleet:FleetSummary",
    "fleet/clusters.jsonl": "clusckpt_spec.formats.fleet:ClusterRow",
    "fleet/findings.jsonl": "clusckpt_spec.formats.fleet:FindingRow",
    "gallery.json": "clusckpt_spec.formats.gallery:GalleryReport",
    "reading.toml": "clusckpt_spec.formats.reading:ReadingFile",
    "review.json": "clusckpt_spec.formats.review:ReviewDocument",
    "vectors-manifest.json": "clusckpt_spec.formats.vectors:VectorManifest",
    "vectors.json": "clusckpt_spec.formats.vectors:VectorFile",
}
"""Files of the release, with the structure that each is."""

DATA = sorted(
    path.relative_to(RELEASED).as_posix()
    for path in (*RELEASED.glob("*"), *RELEASED.glob("fleet/*"), *RELEASED.glob("0.2.0/*"))
    if path.suffix in {".json", ".jsonl", ".toml", ".yaml"} and path.stem != "explain"
) + [name for name in DOCUMENTS if name.startswith("0.3.0/")]
DATA += [name for name in DOCUMENTS if name.startswith(("0.4.0/", "0.5.0/", "0.6.0/", "0.7.0/"))]
DATA += sorted(f"0.4.0/{path.name}" for path in RELEASED.glob("0.4.0/trace*.jsonl"))
DATA += sorted(f"0.5.0/{path.name}" for path in RELEASED.glob("0.5.0/trace*.jsonl"))
DATA += sorted(f"0.6.0/{path.name}" for path in RELEASED.glob("0.6.0/trace*.jsonl"))
DATA += sorted(f"0.7.0/{path.name}" for path in RELEASED.glob("0.7.0/trace*.jsonl"))
DATA += [name for name in DOCUMENTS if name.startswith("0.8.0/")]
DATA += sorted(f"0.8.0/{path.name}" for path in RELEASED.glob("0.8.0/trace*.jsonl"))
DATA += [name for name in DOCUMENTS if name.startswith("0.9.0/")]
DATA += sorted(f"0.9.0/{path.name}" for path in RELEASED.glob("0.9.0/trace*.jsonl"))
DATA += [name for name in DOCUMENTS if name.startswith("0.10.0/")]
DATA += sorted(f"0.10.0/{path.name}" for path in RELEASED.glob("0.10.0/trace*.jsonl"))
DATA += [name for name in DOCUMENTS if name.startswith("0.11.0/")]
DATA += ["0.11.0/cluster.yaml", "0.11.0/trace-named-error.jsonl"]
DATA += [name for name in DOCUMENTS if name.startswith("0.12.0/")]
DATA += ["0.12.0/cluster.yaml", "0.12.0/trace-backup.jsonl", "0.12.0/trace-watched.jsonl"]
DATA += [name for name in DOCUMENTS if name.startswith(("0.13.0/", "0.14.0/", "0.15.0/"))]
DATA += sorted(f"0.13.0/{path.name}" for path in RELEASED.glob("0.13.0/trace*.jsonl"))
DATA += sorted(f"0.15.0/{path.name}" for path in RELEASED.glob("0.15.0/trace*.jsonl"))
DATA += [name for name in DOCUMENTS if name.startswith("0.16.0/")]
DATA += sorted(f"0.16.0/{path.name}" for path in RELEASED.glob("0.16.0/trace*.jsonl"))
"""Every file of the release that a schema describes; its name begins with that of the schema."""

ROOT = "Software\\Acme"


def takes(function: Any, arguments: str) -> bool:
    """Return whether a function still accepts its old positional, keyword and minimal calls."""
    by_place, _, by_name = arguments.partition("*, ")
    places, names = ([one for one in part.split(", ") if one] for part in (by_place, by_name))
    every = {one.removesuffix("=..."): one for one in (*places, *names)}
    now = signature(function)
    try:
        whole = now.bind(*places, **{one.removesuffix("=..."): one for one in names})
        now.bind(**every)
        now.bind(**{name: one for name, one in every.items() if name == one})
    except TypeError:
        return False
    return dict(whole.arguments) == every


def is_kept(line: str) -> bool:
    """Return whether a name still exists with the same value or arguments."""
    found = NAME.fullmatch(line)
    assert found is not None
    try:
        thing = resolve_name(found["path"])
    except (ImportError, AttributeError):
        return False
    if found["value"] is not None:
        return bool(thing == literal_eval(found["value"]))
    return found["arguments"] is None or takes(thing, found["arguments"])


def test_every_name_is_there() -> None:
    """Each documented name resolves, and accepts the same arguments as before."""
    assert [line for line in NAMES if not is_kept(line)] == []


@pytest.mark.parametrize(
    "line",
    [
        "clusckpt:leap",
        "clusckpt_spec.readings:reading(title)",
        "clusckpt:step(event, state, rules=...)",
        "clusckpt:rulebook()",
        "clusckpt:VerdictKind.CONFORMS = 'holds'",
    ],
)
def test_a_change_is_flagged(line: str) -> None:
    """A removed name and a changed argument, order or value are all detected."""
    assert not is_kept(line)


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize("line", COMMANDS)
def test_every_command_works(line: str) -> None:
    """Each command accepts its released options, and exits with the same status as before."""
    status, _, command = line.partition(" ")

    assert run(command) == int(status)


@pytest.mark.parametrize("module", MODULES)
def test_every_module_has_an_entry_point(module: str) -> None:
    """Each module that the documentation runs with `python -m` exists and has an entry point."""
    path = Path(started(module))

    assert path.name == "__main__.py" or '__name__ == "__main__"' in path.read_text("utf-8")


@pytest.mark.parametrize(("name", "kind"), DOCUMENTS.items())
def test_documents_are_read_whole(name: str, kind: str) -> None:
    """No content of a released file is lost or rejected."""
    for document in documents(RELEASED / name):
        read = msgspec.convert(document, resolve_name(kind))

        assert has_all(json.loads(msgspec.json.encode(read)), document)


@pytest.mark.parametrize("name", DATA)
def test_schemas_allow_what_was_written(name: str) -> None:
    """Each schema is still at its released path, and accepts the released files."""
    kind = re.search("stand-ins|[a-z]+", name)[0]
    schema = files("clusckpt_spec").joinpath("schemas", f"{kind}-1.schema.json")
    validator = validator_for(json.loads(schema.read_text(encoding="utf-8")))
    found = documents(RELEASED / name)

    assert found
    assert [error.message for one in found for error in validator.iter_errors(one)] == []


def test_a_design_comes_to_the_same(folder: Path) -> None:  # noqa: F811
    """The same findings have the same fingerprints, in a review and in a fleet."""
    (then,) = documents(folder / "review.json")
    before = documents(folder / "fleet" / "findings.jsonl")
    run("clusckpt export cluster.yaml --to cluster --output now.json")
    run("clusckpt review cluster.yaml --baseline baseline.yaml --format json --output review.json")
    run("clusckpt review --fleet designs --glob *.yaml --jobs 1 --timeout 60 --output fleet")
    (now,) = documents(folder / "review.json")
    after = documents(folder / "fleet" / "findings.jsonl")

    assert has_all(documents(folder / "now.json"), documents(folder / "cluster.json"))
    assert has_all(by_fingerprint(now["findings"]), by_fingerprint(then["findings"]))
    assert has_all(by_fingerprint(after), by_fingerprint(before))


def test_the_model_answers_as_an_adapter(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """`python -m clusckpt.parties` returns the same response to each request as before."""
    lines = (RELEASED / "adapter.jsonl").read_text(encoding="utf-8").splitlines(keepends=True)
    asked = io.TextIOWrapper(io.BytesIO("".join(lines[::2]).encode()))
    monkeypatch.setattr(sys, "stdin", asked)
    monkeypatch.setattr(sys, "argv", sys.argv)
    status = run("python -m clusckpt.parties")
    first, *now = map(json.loads, capsys.readouterr().out.splitlines())
    before, *then = map(json.loads, lines[1::2])
    for one in then:
        one.get("error", {}).pop("message", None)

    assert status == 0
    assert set(first["result"]["calls"]) >= set(before["result"]["calls"])
    assert set(first["result"]["observes"]) >= set(before["result"]["observes"])
    assert has_all(now, then)


@pytest.mark.usefixtures("folder")
def test_certificates_are_checked_again(capsys: pytest.CaptureFixture[str]) -> None:
    """Both solvers confirm each obligation, and the missing ones are reported."""
    python_package("cvc5")
    status = run("python -m clusckpt_proofs.recheck certificates --jobs 1 --timeout 60")
    (manifest,) = documents(RELEASED / "certificates" / "manifest.json")
    names = [one["name"] for one in manifest["obligations"]]
    names += [one["path"] for one in manifest["files"]]
    first, *told = capsys.readouterr().out.splitlines()

    assert status == 1
    assert first.startswith("recheck: 4 obligations ")
    assert [line for line in told if any(f" {name}: " in line for name in names)] == []


def test_the_library_is_used_as_it_was() -> None:
    """The program steps through states and checks lines, as the documentation shows."""
    (outcome,) = step(two_nodes(), RegSetValueEx("N1", ROOT, "Port", 1), MSCS_PAGE_RULES)
    header = SmallCluster().header
    start = initial_state(header)
    seen = Observation(registry={"N1": {ROOT: {"Port": 2}}})
    lines = [
        TraceLine(2, RegSetValueEx("N1", ROOT, "Port", 2)),
        TraceLine(3, OnlineClusterResource("SQL"), "ERROR_SUCCESS", seen),
    ]
    report = replay(header, lines, rulebook(reading("mscs-page")))

    assert outcome.status.name == "ERROR_SUCCESS"
    assert [outcome.state.owner_of(one) for one in sorted(outcome.state.resources)] == ["N1", "N2"]
    assert {name: node.up for name, node in start.nodes.items()} == {"N1": True, "N2": True}
    assert [one.state.name for one in start.resources.values()] == ["OFFLINE"]
    assert (report.kind.value, report.explained) == ("violates", 1)
    assert report.violation is not None
    assert str(report.violation.rule) == "CKPT-OFFLINE-OVERWRITTEN"
    assert report.violation.line == 3
    assert departures(Product(restore_force=True)) == ("restore-force",)


def test_errors_say_what_they_said() -> None:
    """Each part of an error is still available separately, and the message is built from them."""
    refused = UnusableInput("a.json", 3, "the number 7", "text", "put it in quotes")
    with pytest.raises(UnknownReading) as unknown:
        reading("windows")

    assert str(refused) == "a.json:3: got the number 7; allowed: text; next: put it in quotes"
    assert (refused.path, refused.line, refused.came) == ("a.json", 3, "the number 7")
    assert (refused.allowed, refused.advice) == ("text", "put it in quotes")
    assert unknown.value.name == "windows"


@pytest.mark.checkpoint_cluster(nodes=("A", "B"))
def test_the_fixtures_are_used_as_they_were(
    request: pytest.FixtureRequest,
    checkpoint_cluster: SmallCluster,
    checkpoint_oracle: CheckpointOracle,
) -> None:
    """The test uses the marker, the options, the cluster and the oracle as a project would."""
    checkpoint_oracle.begin(checkpoint_cluster(owners={"G": "B"}))
    checkpoint_oracle.saw(
        "OnlineClusterResource", resource="SQL", returned=0, states={"SQL": "Online"}
    )
    checkpoint_oracle.check()
    judgement = checkpoint_oracle.judgement
    with checkpoint_oracle.breaks("CKPT-ONLINE-STATES"), pytest.raises(RuleBroken) as broken:
        checkpoint_oracle.saw(OnlineClusterResource("SQL"), returned=5)
    trace = checkpoint_oracle.trace

    assert request.config.getoption("--clusckpt-reading") == []
    assert request.config.getini("clusckpt_reading") == []
    assert checkpoint_cluster.header.cluster.nodes == ("A", "B")
    assert (judgement.kind.value, judgement.telling.explained) == ("conforms", 1)
    assert str(broken.value.rule) == "CKPT-ONLINE-STATES"
    assert checkpoint_oracle.is_broken
    assert trace is not None
    assert len(trace.lines) == 2
    assert checkpoint_oracle.text().count("OnlineClusterResource") == 2


def test_the_runners_and_the_extras_are_installed() -> None:
    """The test vector runners and the documented extras are still available."""
    runners = files("clusckpt").joinpath("data", "runners")

    assert runners.joinpath("runner.c").is_file()
    assert runners.joinpath("runner.mjs").is_file()
    assert {"fleet", "proofs", "pytest"} <= set(metadata("clusckpt").get_all("Provides-Extra", []))


def test_judgement_accepts_both_keywords():
    """0.1.0 called the open choices `silences`."""
    choices = (Silence("mscs-page", "A1", "eventual"),)
    expected = Judgement({}, (), open_choices=choices)

    assert Judgement({}, (), silences=choices) == expected
    assert replace(Judgement({}, ()), silences=choices) == expected
    assert expected.silences == choices


def test_the_first_name_of_with_open_choices_stays():
    assert with_silences is with_open_choices


def test_explain_keeps_its_json_fields(folder):  # noqa: F811
    """Every field keeps its type, and those that scripts match keep their values."""
    run("clusckpt explain --setting Port --online no --then start --format json --output now.json")
    (now,), (then,) = documents(folder / "now.json"), documents(folder / "0.2.0" / "explain.json")

    assert [name for name in then if type(now.get(name)) is not type(then[name])] == []
    assert has_all(now, {name: then[name] for name in ("verdict", "rule", "causes")})
    assert now["now"][0].keys() >= then["now"][0].keys()


def test_stored_pseudonyms_are_reused(folder):  # noqa: F811
    """A stored `--stand-ins` file gives every name the pseudonym that it had."""
    run(
        "clusckpt export cluster.yaml --to cluster --stand-ins 0.2.0/stand-ins.json --output n.json"
    )

    assert has_all(documents(folder / "n.json"), documents(folder / "0.2.0" / "cluster.json"))
