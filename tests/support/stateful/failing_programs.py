"""The shrunk program that `conform` found for each planted bug, so that a test need not search.

    python -m tests.support.stateful.failing_programs journal_replicator [BUG ...]

finds them again, and rewrites that file in tests/data/classes/failing-programs.
"""

import sys
from functools import cache, partial
from importlib import import_module

import msgspec

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.conformance import Plan, Program
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import ResetParams
from tests.support.samples import TEST_DATA

FOLDER = TEST_DATA / "classes/failing-programs"


def faulty(replicator, bug):
    """Return the class of a module in tests.support.stateful, with a bug or with None."""
    return partial(import_module(f"tests.support.stateful.{replicator}").Replicator, bug=bug)


@cache
def stored_programs(replicator):
    """Return the stored program of each bug of a replicator."""
    lines = (FOLDER / f"{replicator}.jsonl").read_bytes().splitlines()
    return dict(msgspec.json.decode(line, type=tuple[str, Program]) for line in lines)


def conform_verdict(factory, program):
    """Run one program as `conform` does, and return its verdict."""
    system = ObjectSystem(factory, plain_clusters=True)
    try:
        session = session_for(system, system.initialize(), Plan())
        return session.run_program(program).judgement.kind.value
    finally:
        system.close()


def replay_on_machine(factory, program):
    """Make the calls of a program on a machine, which raises `RuleBroken` at a violation."""
    members = {"create_system": staticmethod(factory), "artifacts": None}
    machine = type("Machine", (CheckpointMachine,), members)()
    try:
        machine.reset(program.start.cluster, program.start.registry)
        for event in program.events:
            machine.perform(event)
    finally:
        machine.teardown()


def found_program(factory):
    """Search with the default budget, and return the shrunk program."""
    (finding,) = clusckpt.conform(factory).findings
    trace = parse_trace("\n".join(finding.trace), "finding")
    start = ResetParams(trace.header.cluster, trace.header.registry)
    return Program(start, tuple(line.event for line in trace.lines))


def main(replicator, *bugs):
    """Store the programs of some bugs. The default is those that the file has."""
    path = FOLDER / f"{replicator}.jsonl"
    programs = stored_programs(replicator) if path.exists() else {}
    for bug in bugs or [*programs]:
        programs[bug] = found_program(faulty(replicator, bug))
    path.write_bytes(b"".join(msgspec.json.encode(entry) + b"\n" for entry in programs.items()))


if __name__ == "__main__":
    main(*sys.argv[1:])
