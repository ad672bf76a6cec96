"""The execution of one program on an implementation, judged call by call."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

import msgspec

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt.files.trace_checks import ClusterNames, event_faults
from clusckpt.files.trace_line import parse_line
from clusckpt.testkit.conformance.judged_run import Execution, JudgedRun
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.sandbox import require_test_keys
from clusckpt.testkit.conformance.watching import decisive_parts, wanted
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault, SystemUnderTest
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Answer, Capabilities, ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, TraceLine


def execute(
    system: SystemUnderTest,
    capabilities: Capabilities,
    program: Program,
    rulebooks: Sequence[Rulebook],
    *,
    sparing: bool = False,
) -> Execution:
    """Run a program on an implementation, to its end, to a fault, or until no reading explains it.

    Args:
        system: what answers the calls; it has answered `initialize` already.
        capabilities: what it answered.
        program: the cluster to set up, and the calls to make.
        rulebooks: those of the readings to judge by.
        sparing: look only at what the oracle cannot know without it.

    Raises:
        UnusableInput: if the program names a key that is not a test key; nothing is sent.
    """
    require_test_keys(program)
    fault = None
    run = JudgedRun(program, rulebooks)
    try:
        run = _set_up(system, run)
        for line in _lines(system, capabilities, run, sparing=sparing):
            run.follow(line)
            if run.has_ended:
                break
    except SystemFault as error:
        fault = error.fault
    return run.execution(fault)


def _set_up(system: SystemUnderTest, run: JudgedRun) -> JudgedRun:
    """Set the cluster up as far as the system supports it; if it does not, there are no calls."""
    program, rulebooks = run.program, [*run.rulebooks.values()]
    refused = 0
    for start in _starts(program.start):
        with _refusals() as refusals:
            system.reset(start)
        if not refusals:
            able = JudgedRun(Program(start, program.events), rulebooks)
            able.unsupported["reset"] += refused
            return able
        refused += 1
    unable = JudgedRun(Program(program.start, ()), rulebooks)
    unable.unsupported["reset"] += refused
    return unable


def _starts(start: ResetParams) -> Iterator[ResetParams]:
    """A start, and without what not every system has: containers, dependencies, 32-bit Windows."""
    replace = msgspec.structs.replace
    yield start
    bare = replace(start, containers={})
    if bare != start:
        yield bare
    resources = tuple(
        replace(one, dependencies=(), crypto_checkpoints=()) for one in start.cluster.resources
    )
    cluster = replace(start.cluster, resources=resources, platform="x64")
    plain = replace(bare, cluster=cluster)
    if plain != bare:
        yield plain


@contextmanager
def _refusals() -> Iterator[list[Fault]]:
    """Where an implementation may say that it does not support something: that is not its fault."""
    refusals: list[Fault] = []
    try:
        yield refusals
    except SystemFault as error:
        if error.fault.kind is not FaultKind.UNSUPPORTED:
            raise
        refusals.append(error.fault)


def _lines(
    system: SystemUnderTest, capabilities: Capabilities, run: JudgedRun, *, sparing: bool
) -> Iterator[TraceLine]:
    """Make each call that can happen, look at the cluster after it, and tell both as a line."""
    program = run.program
    asked = wanted(program, capabilities.observes)
    names = ClusterNames.of(program.start.cluster)
    number = 2
    for event in program.events:
        if next(event_faults(event, names), None) or not run.can_happen(event):
            run.skipped += 1
            continue
        with _refusals() as refusals:
            answer = system.call(event)
        if refusals:
            run.unsupported[_named(event)] += 1
            continue
        beside = _beside(event, asked)
        if sparing:
            beside = decisive_parts(run, TraceLine(number, event, answer.returned), beside)
        seen = system.observe(beside)
        yield _checked(number, event, answer, seen, names)
        number += 1


def _named(event: AnyEvent) -> str:
    """The name of a call; of a control code, which one."""
    code = f" {event.code}" if isinstance(event, events.ClusterResourceControl) else ""
    return f"{type(event).__name__}{code}"


def _beside(event: AnyEvent, asked: ObserveParams) -> ObserveParams:
    """What to look at after an event: in a trace, the list beside a list code is its answer."""
    if not isinstance(event, events.ClusterResourceControl):
        return asked
    if control_code(event.code).needs_all_access:
        return asked
    others = tuple(one for one in asked.checkpoints if fold(one) != fold(event.resource))
    return msgspec.structs.replace(asked, checkpoints=others)


def _checked(
    number: int, event: AnyEvent, answer: Answer, seen: Observation, names: ClusterNames
) -> TraceLine:
    """The line that an answer makes, held to all that a line of a trace file is held to.

    Raises:
        SystemFault: if the answer names what there is not, or has a status that is none.
    """
    observed = msgspec.structs.replace(
        seen, output=answer.output, bytes_returned=answer.bytes_returned
    )
    fields: dict[str, object] = dict(msgspec.to_builtins(event))
    fields |= {"returned": answer.returned, "observed": observed}
    method = type(event).__name__
    try:
        return parse_line(msgspec.json.encode(fields).decode(), method, number, names)
    except UnusableInput as error:
        detail = f"got {error.came}; allowed: {error.allowed}"
        raise SystemFault(Fault(FaultKind.WRONG_ANSWER, method, detail, error.advice)) from error
