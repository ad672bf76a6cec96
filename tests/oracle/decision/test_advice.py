"""Advice under "to decide" decides: with what it asks for, a trace needs no assumption."""

import json
import re
from dataclasses import replace

import pytest

from clusckpt import check, load_trace
from clusckpt.oracle import Report, VerdictKind
from clusckpt.oracle.decision import causes
from clusckpt.oracle.decision.advice import NOTHING, Gaps
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.formats.trace import TraceLine
from tests.support.oracle import simulated_campaign
from tests.support.oracle.simulator import (
    FAILED,
    OFFLINE,
    ONLINE,
    RESTORE_FAILED,
    Simulator,
    simulate,
)
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/documented-outcomes"


class Witness(Simulator):
    """Simulates the same run, and also keeps what really happened at each line."""

    def __init__(self, seed, style, bug):
        """Start without any line."""
        super().__init__(seed, style, bug)
        self.facts, self.failures = [], []

    def unlogged_failures(self, resources):
        """Remember the restores that fail, logged or not."""
        failed = super().unlogged_failures(resources)
        self.failures += [
            {"id": RESTORE_FAILED, "resource": resource, "about": root}
            for resource, root in sorted(failed)
        ]
        return failed

    def log(self, *arguments, **fields):
        """Log a line, and keep the real states, owners and failed restores."""
        super().log(*arguments, **fields)
        # The store does not distinguish a failed resource from a stopped one.
        states = {
            name: FAILED if state == OFFLINE and self.states[name] in (ONLINE, FAILED) else state
            for name, state in self.real.states.items()
        }
        self.facts.append({"states": states, "owners": dict(self.owners), "logged": self.failures})
        self.failures = []


def observe(line, field, subject, facts):
    """Add the states or owners that a piece of advice names to a line."""
    names = facts[field] if subject.startswith("the ") else subject.split(", ")
    seen = line.setdefault("observed", {})
    seen[field] = {name: facts[field][name] for name in names} | seen.get(field, {})


def indexes_in(text):
    """Return the positions, after the header, of the lines that a piece of advice names."""
    if match := re.search(r"lines between (\d+) and (\d+)", text):
        return range(int(match[1]) - 2, int(match[2]) - 1)
    ranges = re.findall(r"(\d+)(?:-(\d+))?", re.search(r"lines? ([-\d, ]+)", text)[1])
    return [n - 2 for first, last in ranges for n in range(int(first), int(last or first) + 1)]


def followed(run, advice):
    """Return a run with what the text of the advice asks for, taken from the simulation."""
    witness = Witness(run.seed, run.style, run.bug)
    assert witness.run().lines == run.lines
    header, lines = dict(run.header), json.loads(json.dumps(run.lines))
    for part in advice.split("; and "):
        if match := re.match(r"the (state|owner) of (.+) after", part):
            for index in indexes_in(part):
                observe(lines[index], f"{match[1]}s", match[2], witness.facts[index])
        elif part.startswith('"returned": 0'):
            for index in indexes_in(part):
                is_slow = any(
                    "Pending" in state for state in witness.facts[index]["states"].values()
                )
                lines[index] |= {} if is_slow else {"returned": 0}
        elif '"missing"' in part:
            del header["missing"]
        elif '"capture_delay"' in part:
            header["capture_delay"] = witness.delay
        elif '"logged"' in part:
            for line, facts in zip(lines, witness.facts, strict=True):
                line.setdefault("observed", {})["logged"] = facts["logged"]
        else:
            # The simulator has no such line. If one is needed, the verdict stays conditional.
            assert part.startswith(("a DllOffline or", "a CaptureDelayPasses")), part
    return replace(run, header=header, lines=lines)


def verdicts(seed, folder):
    """Return the kinds of assumption of a run, and its verdict with the advised observations."""
    run = simulate(seed)
    assumptions = simulated_campaign.check(run, folder).assumptions
    (advice,) = {assumption.decisive for assumption in assumptions}
    after = simulated_campaign.check(followed(run, advice), folder)
    # The added observations are true, so they are not what is wrong.
    assert not any(found.got.startswith(("state", "owner")) for found in after.violations[:1])
    return assumptions[0].kind, simulated_campaign.classify(after)


@pytest.mark.long
@pytest.mark.parametrize(
    ("seed", "kind", "verdict"),
    [
        (5, "late capture", "violates"),
        (61, "pending", "violates"),
        (81, "pending", "violates"),
        (97, "pending", "violates"),
        (105, "failed restore", "unconditional"),
        (183, "pending", "violates"),
        (197, "pending", "unconditional"),
        (345, "failed restore", "unconditional"),
    ],
)
def test_advised_observations_from_the_simulated_run_decide(seed, kind, verdict, tmp_path):
    """A bug of the cluster then violates a rule, and a gap in the log passes outright."""
    assert verdicts(seed, tmp_path) == (kind, verdict)


def report_of(folder, header, lines, **options):
    """Check some lines."""
    path = folder / "trace.jsonl"
    path.write_text("\n".join(map(json.dumps, [header, *lines])), encoding="utf-8")
    return check(path, other_readings=False, **options).traces[0]


def read(name):
    """Return the header and the lines of a trace."""
    header, *lines = map(json.loads, (DATA / name).read_text(encoding="utf-8").splitlines())
    return header, lines


def test_loss_at_a_stop_is_decided_by_its_status_or_by_a_termination(tmp_path):
    """Every line has the states and owners, so the advice does not mention them."""
    header, lines = read("lost-at-stop.jsonl")
    before, stop, after = lines[:3], lines[3], lines[4:]
    terminated = [
        {key: value for key, value in stop.items() if key != "observed"},
        {"call": "DllTerminate", "resource": "R", "observed": stop["observed"]},
    ]

    (assumption,) = report_of(tmp_path, header, lines).assumptions
    orderly = report_of(tmp_path, header, [*before, stop | {"returned": 0}, *after])
    cut_short = report_of(tmp_path, header, [*before, *terminated, *after])

    assert assumption.decisive == (
        '"returned": 0 at line 5 if the stop was orderly, or else a DllTerminate line'
    )
    assert orderly.verdict == "violates"
    assert (cut_short.verdict, cut_short.assumptions) == ("conforms", ())


def test_advice_names_only_the_lines_that_lack_a_state(tmp_path):
    header, lines = read("lost-at-stop.jsonl")
    del lines[1]["observed"], lines[2]["observed"]["states"]
    lines[3]["returned"] = lines[4]["returned"] = 0
    path = tmp_path / "trace.jsonl"
    report_of(tmp_path, header, lines)
    trace = load_trace(path)

    gaps = Gaps(PreparedTrace(trace.header, trace.lines, WINDOWS_OBSERVED_RULES))

    assert str(gaps) == "the state of R after lines 3-4"


def test_undecided_ordinary_run_is_placed_by_line_number():
    """Blank lines and comments leave gaps in the numbers. This trace lacks nothing."""
    lines = [TraceLine(number, CaptureDelayPasses()) for number in (4, 9, 20)]
    run = PreparedTrace(
        load_trace(DATA / "lost-at-stop.jsonl").header, lines, WINDOWS_OBSERVED_RULES
    )

    record = causes.unnamed(run, Report("windows-observed", VerdictKind.UNDECIDED, 1))

    assert (record.line, record.decisive) == (9, NOTHING)


def test_strict_violation_after_a_failure_suggests_an_unlogged_restart(tmp_path):
    """The slice keeps the failure, and with the restart observed the trace passes."""
    header, lines = read("restart-unobserved.jsonl")

    report = report_of(tmp_path, header, lines, strict=True)
    lines[5]["observed"] = {"states": {"R0_1": "Online"}}
    restarted = report_of(tmp_path, header, lines, strict=True)

    (violation,), (advice,) = report.violations, report.advice
    assert (violation.rule, violation.or_else) == ("CKPT-OFFLINE-OVERWRITTEN", None)
    assert "FailClusterResource" in " ".join(line.told for line in report.slice.lines)
    assert advice.startswith("the trace is allowed if an unlogged restart of a failed resource")
    assert restarted.verdict == "conforms"
