"""Control codes and waiting: why no checkpoint code can close a cycle of waits.

"The Cluster service does not pass any of the control codes involved with checkpointing to
resource DLLs, which means that resource DLLs can use the checkpointing control codes freely
without risking deadlocks." The cluster service waits for a resource DLL whose entry point it has
called, and for one to which it has passed a code on; a resource DLL that has issued a code waits
for the cluster service. A cycle of waits needs a code that was passed on.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from z3 import And, BoolVal, ForAll, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.clause import Claim, Step, action, invariant
from clusckpt_spec.system.symbols import Role, Symbol, Symbols, bound, symbol
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class CallState(Symbols):
    """Who is calling whom."""

    runs: Symbol = symbol(
        Role.PROPER, "resource -> bool", "runs(r): the DLL of r is inside one of its entry points"
    )
    request: Symbol = symbol(
        Role.PROPER,
        "resource resource -> bool",
        "request(r, x): the DLL of r has issued a control code for x and waits for the answer",
    )
    checkpoint_code: Symbol = symbol(
        Role.PROPER, "resource -> bool", "checkpoint_code(r): the code of r is a checkpoint code"
    )
    passed: Symbol = symbol(
        Role.PROPER,
        "resource resource -> bool",
        "passed(r, x): the code of r was passed on to the DLL of x, and is waited for there",
    )


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource")
def call_entry_point(s: CallState, resource: Term) -> Step:
    """The cluster service calls an entry point of a resource DLL, such as Online, and waits."""
    after = s.updated(runs=lambda r: Or(s.runs(r), r == resource))
    return Step(guard=Not(s.runs(resource)), after=after)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def issue_checkpoint_code(s: CallState, resource: Term, target: Term) -> Step:
    """A resource DLL issues a checkpoint code from inside an entry point, and waits."""
    return _issued(s, resource, target, about_checkpoints=True)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def issue_other_code(s: CallState, resource: Term, target: Term) -> Step:
    """A resource DLL issues any other control code from inside an entry point, and waits."""
    return _issued(s, resource, target, about_checkpoints=False)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def pass_on(s: CallState, resource: Term, target: Term) -> Step:
    """The cluster service passes a code on to the DLL of its target; never a checkpoint code."""
    after = s.updated(passed=lambda r, x: Or(s.passed(r, x), And(r == resource, x == target)))
    return Step(
        guard=And(s.request(resource, target), Not(s.checkpoint_code(resource))), after=after
    )


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def answer(s: CallState, resource: Term, target: Term) -> Step:
    """A code is answered; if it was passed on, only a DLL that is not inside a call can do so."""

    def others(r: Term, x: Term) -> Term:
        return Not(And(r == resource, x == target))

    after = s.updated(
        request=lambda r, x: And(s.request(r, x), others(r, x)),
        passed=lambda r, x: And(s.passed(r, x), others(r, x)),
    )
    return Step(guard=answerable(s, resource, target), after=after)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource")
def return_from_entry_point(s: CallState, resource: Term) -> Step:
    """An entry point returns, once every code that it issued has been answered."""
    (x,) = bound(s, "resource", "x")
    after = s.updated(runs=lambda r: And(s.runs(r), r != resource))
    return Step(guard=And(s.runs(resource), ForAll([x], Not(s.request(resource, x)))), after=after)


def answerable(s: CallState, resource: Term, target: Term) -> Term:
    """Nothing keeps the code of `resource` for `target` from being answered now."""
    free = Implies(s.passed(resource, target), Not(s.runs(target)))
    return And(s.request(resource, target), free)


def _issued(s: CallState, resource: Term, target: Term, *, about_checkpoints: bool) -> Step:
    (x,) = bound(s, "resource", "x")
    chosen = BoolVal(about_checkpoints)
    after = s.updated(
        request=lambda r, x: Or(s.request(r, x), And(r == resource, x == target)),
        checkpoint_code=lambda r: Or(
            And(r == resource, chosen), And(r != resource, s.checkpoint_code(r))
        ),
    )
    idle = ForAll([x], Not(s.request(resource, x)))
    return Step(guard=And(s.runs(resource), idle), after=after)


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def checkpoint_code_waits_for_no_dll(s: CallState, r: Term, x: Term) -> Claim:
    """A resource DLL that has issued a checkpoint code waits for no DLL, hence is in no cycle."""
    return Claim({"checkpoint code": s.checkpoint_code(r)}, Not(s.passed(r, x)))


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def checkpoint_code_is_answerable(s: CallState, r: Term, x: Term) -> Claim:
    """A checkpoint code can be answered at once, whatever every resource DLL is doing."""
    return Claim(
        {"issued": s.request(r, x), "checkpoint code": s.checkpoint_code(r)},
        answerable(s, r, x),
    )


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource", y="resource")
def one_code_at_a_time(s: CallState, r: Term, x: Term, y: Term) -> Claim:
    """A resource DLL waits for one code at a time."""
    return Claim({"issued": s.request(r, x), "issued too": s.request(r, y)}, x == y)


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def passed_means_issued(s: CallState, r: Term, x: Term) -> Claim:
    """Only a code that was issued, and that is not a checkpoint code, has been passed on."""
    return Claim({"passed": s.passed(r, x)}, And(s.request(r, x), Not(s.checkpoint_code(r))))


def initial(s: CallState) -> Mapping[str, Term]:
    """Nobody is calling anybody."""
    r, x = bound(s, "resource", "r x")
    silent = Not(Or(s.runs(r), s.request(r, x), s.passed(r, x), s.checkpoint_code(r)))
    return {"silent": ForAll([r, x], silent)}


CALLS = Specification(
    name="calls",
    state_type=CallState,
    axioms=lambda _: {},
    initial=initial,
    actions=(
        call_entry_point,
        issue_checkpoint_code,
        issue_other_code,
        pass_on,
        answer,
        return_from_entry_point,
    ),
    invariants=(
        checkpoint_code_waits_for_no_dll,
        checkpoint_code_is_answerable,
        one_code_at_a_time,
        passed_means_issued,
    ),
)
