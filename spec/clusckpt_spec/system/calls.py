"""The `calls` system: checkpoint control codes cannot cause a deadlock.

"The Cluster service does not pass any of the control codes involved with checkpointing to resource
DLLs, which means that resource DLLs can use the checkpointing control codes freely without risking
deadlocks." The Cluster service waits for a resource DLL after calling one of its entry points or
forwarding a control code to it. A resource DLL that has issued a control code waits for the Cluster
service. A cycle in the wait-for graph therefore requires a forwarded code.
"""

from collections.abc import Mapping

from z3 import And, BoolVal, ForAll, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.call_state import CallState, answerable
from clusckpt_spec.system.clause import Claim, Transition, action, invariant, step_theorem
from clusckpt_spec.system.rule_theorems import CALL_RULE
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource")
def call_entry_point(s: CallState, resource: Term) -> Transition:
    """The Cluster service calls an entry point of a resource DLL, such as Online, and waits."""
    after = s.updated(runs=lambda r: Or(s.runs(r), r == resource))
    return Transition(guard=Not(s.runs(resource)), after=after)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def issue_checkpoint_code(s: CallState, resource: Term, target: Term) -> Transition:
    """A resource DLL issues a checkpoint code from inside an entry point, and waits."""
    return _issue_code(s, resource, target, about_checkpoints=True)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def issue_other_code(s: CallState, resource: Term, target: Term) -> Transition:
    """A resource DLL issues any other control code from inside an entry point, and waits."""
    return _issue_code(s, resource, target, about_checkpoints=False)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def pass_on(s: CallState, resource: Term, target: Term) -> Transition:
    """The Cluster service forwards a non-checkpoint control code to the target's DLL."""
    after = s.updated(passed=lambda r, x: Or(s.passed(r, x), And(r == resource, x == target)))
    return Transition(
        guard=And(s.request(resource, target), Not(s.checkpoint_code(resource))), after=after
    )


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource", target="resource")
def answer(s: CallState, resource: Term, target: Term) -> Transition:
    """A control code returns. A forwarded code needs the target DLL to be outside any call."""

    def others(r: Term, x: Term) -> Term:
        return Not(And(r == resource, x == target))

    after = s.updated(
        request=lambda r, x: And(s.request(r, x), others(r, x)),
        passed=lambda r, x: And(s.passed(r, x), others(r, x)),
    )
    return Transition(guard=answerable(s, resource, target), after=after)


@action(RuleID.NOT_PASSED_TO_DLL, resource="resource")
def return_from_entry_point(s: CallState, resource: Term) -> Transition:
    """An entry point returns, after every control code that it issued has returned."""
    (x,) = bound(s, "resource", "x")
    after = s.updated(runs=lambda r: And(s.runs(r), r != resource))
    return Transition(
        guard=And(s.runs(resource), ForAll([x], Not(s.request(resource, x)))), after=after
    )


def _issue_code(
    s: CallState, resource: Term, target: Term, *, about_checkpoints: bool
) -> Transition:
    (x,) = bound(s, "resource", "x")
    chosen = BoolVal(about_checkpoints)
    after = s.updated(
        request=lambda r, x: Or(s.request(r, x), And(r == resource, x == target)),
        checkpoint_code=lambda r: Or(
            And(r == resource, chosen), And(r != resource, s.checkpoint_code(r))
        ),
    )
    idle = ForAll([x], Not(s.request(resource, x)))
    return Transition(guard=And(s.runs(resource), idle), after=after)


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def checkpoint_code_waits_for_no_dll(s: CallState, r: Term, x: Term) -> Claim:
    """A DLL that issued a checkpoint code waits for no other DLL, so it is in no wait cycle."""
    return Claim({"checkpoint code": s.checkpoint_code(r)}, Not(s.passed(r, x)))


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def checkpoint_code_is_answerable(s: CallState, r: Term, x: Term) -> Claim:
    """A checkpoint code can always return immediately, whatever any resource DLL is doing."""
    return Claim(
        {"issued": s.request(r, x), "checkpoint code": s.checkpoint_code(r)},
        answerable(s, r, x),
    )


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource", y="resource")
def one_code_at_a_time(s: CallState, r: Term, x: Term, y: Term) -> Claim:
    """A resource DLL waits for at most one control code at a time."""
    return Claim({"issued": s.request(r, x), "issued too": s.request(r, y)}, x == y)


@invariant(RuleID.NOT_PASSED_TO_DLL, r="resource", x="resource")
def passed_means_issued(s: CallState, r: Term, x: Term) -> Claim:
    """Every forwarded control code was issued and is not a checkpoint code."""
    return Claim({"passed": s.passed(r, x)}, And(s.request(r, x), Not(s.checkpoint_code(r))))


@step_theorem(RuleID.NOT_PASSED_TO_DLL, except_for=(answer,), r="resource", x="resource")
def code_waits_until_it_returns(s: CallState, t: CallState, r: Term, x: Term) -> Claim:
    """Until it returns, a code keeps its target, its kind, its forwarding and its waiting DLL."""
    same_kind = t.checkpoint_code(r) == s.checkpoint_code(r)
    forwarded = Implies(s.passed(r, x), t.passed(r, x))
    waits = And(t.request(r, x), Implies(s.runs(r), t.runs(r)))
    return Claim({"issued": s.request(r, x)}, And(waits, same_kind, forwarded))


def initial(s: CallState) -> Mapping[str, Term]:
    """Initially no call is in progress."""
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
    step_theorems=(CALL_RULE, code_waits_until_it_returns),
)
