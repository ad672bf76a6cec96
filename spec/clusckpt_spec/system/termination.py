"""Progress in several steps: a start ends, and a pending change reaches the stored copy.

Each proof uses a ranking function, which here is the set of tasks that remain. While the waiting
condition holds, a helpful step is enabled, each helpful step reaches the goal or removes a task,
and no step adds a task unless it is a disturbance. If helpful steps are weakly fair, a resource has
finitely many roots, and the disturbances end, the goal is therefore reached.

The model has no quorum failure. Fairness of `complete_online` means that the DLL cooperates.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final, cast

from z3 import And, BoolVal, Exists, ForAll, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import snapshot_is_current
from clusckpt_spec.system.clause import Action, always
from clusckpt_spec.system.events import event, in_step_of
from clusckpt_spec.system.progress import captured_in_the_end, captures_eventually
from clusckpt_spec.system.seven_rules import collides
from clusckpt_spec.system.state import State, in_flight, online, overlap, pending
from clusckpt_spec.system.symbols import FAILED, bound
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class Termination:
    """A leads-to property of a resource `r` and a root `p`, with its ranking function.

    Attributes:
        name: the name in the obligations.
        rules: the rules that it is about.
        waiting: the condition on a state, `r` and `p` that must end.
        goal: the condition in which it must end.
        tasks: for a state, `r`, `p` and any key, whether each kind of task remains for that key.
        helpful: the names of the fair actions.
        helps: for a state, `r`, `p` and the arguments of a fair action, whether they are helpful.
        disturbs: for a step, `r` and `p`, whether it may add tasks or end the wait otherwise.
        when: whether the property is claimed under a reading.
    """

    name: str
    rules: tuple[RuleID, ...]
    waiting: Callable[[State, Term, Term], Term]
    goal: Callable[[State, Term, Term], Term]
    tasks: Callable[[State, Term, Term, Term], Sequence[Term]]
    helpful: tuple[str, ...]
    helps: Callable[..., Term]
    disturbs: Callable[[State, State, Term, Term], Term]
    when: Callable[[Reading], bool] = always


def _disturbs_start(s: State, t: State, r: Term, _root: Term) -> Term:
    """The node goes down, the checkpoints of `r` change, or somebody else changes their keys.

    Two colliding resources that start together can undo each other's restores forever (A3).
    """
    e = event(s)
    n = s.owner(r)
    (i, k) = bound(s, "key", "i k")
    changed = Or(And(e.edits(n, k), overlap(s, i, k)), collides(s, r, i))
    undone = Or(e.adds(r, i), e.removes(r, i), e.loses(r, i), And(s.checkpoint(r, i), changed))
    return Or(Not(t.up(n)), e.restores_database(), Exists([i, k], undone))


def _helps_start(s: State, r: Term, _root: Term, resource: Term, *keys: Term) -> Term:
    # A second restore of a changed tree is optional (A3), and removes no task.
    return And(resource == r, *(Not(s.restored(r, root)) for root in keys[:1]))


start_ends: Final = Termination(
    name="start_ends",
    rules=(RuleID.RESTORE_BEFORE_ONLINE, RuleID.ONLINE_STATES),
    waiting=lambda s, r, _: pending(s, r),
    goal=lambda s, r, _: Or(online(s, r), s.status(r) == FAILED),
    tasks=lambda s, r, _, k: [And(s.checkpoint(r, k), Not(s.restored(r, k)))],
    helpful=("restore", "fail_restore", "miss_copy", "complete_online"),
    helps=_helps_start,
    disturbs=_disturbs_start,
)
"""An online pending resource comes online or fails. The tasks are its unrestored roots."""


def _capture_tasks(s: State, r: Term, p: Term, _key: Term) -> list[Term]:
    """Store an outdated snapshot, and read a current one. Storing that reaches the goal."""
    is_current = snapshot_is_current(s, r, p)
    return [And(in_flight(s, r, p), Not(is_current)), Not(And(in_flight(s, r, p), is_current))]


def _tree_changes(s: State, t: State, r: Term, p: Term) -> Term:
    n = s.owner(r)
    (k,) = bound(s, "key", "k")
    return Exists([k], And(s.under(p, k), t.registry(n, k) != s.registry(n, k)))


capture_ends: Final = Termination(
    name="capture_ends",
    rules=captured_in_the_end.rules,
    waiting=captured_in_the_end.waiting,
    goal=captured_in_the_end.goal,
    tasks=_capture_tasks,
    helpful=("capture", "take_snapshot", "store_snapshot"),
    helps=lambda _, r, p, resource, root: And(resource == r, root == p),
    disturbs=_tree_changes,
    when=captures_eventually,
)
"""A pending change is stored, in one step or in several, unless its resource stops first."""

TERMINATIONS: Final = (start_ends, capture_ends)


class _RankingProof:
    """The premises of one property, for an arbitrary resource and root."""

    def __init__(self, system: TransitionSystem, claim: Termination) -> None:
        self.system = system
        self.claim = claim
        self.s = cast("State", system.before)
        self.t = cast("State", system.after)
        self.elements = bound(self.s, "resource", "r")[0], bound(self.s, "key", "p")[0]
        self.actions = system.specification.actions_under(system.reading)
        self.helpful = [action for action in self.actions if action.name in claim.helpful]

    def _refutation(self, conclusion: Term, *premises: Term) -> list[Term]:
        waiting = self.claim.waiting(self.s, *self.elements)
        assumed = [*self.system.axioms.values(), self.system.invariant, waiting]
        return [*assumed, *premises, Not(conclusion)]

    def _helps(self, action: Action) -> Term:
        return self.claim.helps(self.s, *self.elements, *action.arguments(self.s.sorts))

    def _advances(self, *, strictly: bool) -> Term:
        """The step reaches the goal, or leaves a subset of the tasks, perhaps a proper one."""
        (k,) = bound(self.s, "key", "task")
        before, after = (self.claim.tasks(state, *self.elements, k) for state in (self.s, self.t))
        pairs = list(zip(before, after, strict=True))
        none_added = ForAll([k], And(*(Implies(new, old) for old, new in pairs)))
        one_done = Exists([k], Or(*(And(old, Not(new)) for old, new in pairs)))
        waits = And(self.claim.waiting(self.t, *self.elements), none_added)
        done = one_done if strictly else BoolVal(val=True)
        return Or(self.claim.goal(self.t, *self.elements), And(waits, done))

    def enabled(self) -> list[Term]:
        """Some helpful step is enabled."""
        steps = []
        for action in self.helpful:
            arguments = action.arguments(self.s.sorts)
            guard = action.clause(self.s, *arguments).guard
            steps.append(Exists(list(arguments), And(self._helps(action), guard)))
        return self._refutation(Or(*steps))

    def decreases(self, action: Action) -> list[Term]:
        """A helpful step reaches the goal or removes a task."""
        relation = self.system.relations[action.name]
        return self._refutation(self._advances(strictly=True), relation, self._helps(action))

    def stable(self, action: Action) -> list[Term]:
        """A step adds no task, unless it is a disturbance."""
        disturbs = in_step_of(action, self.s, self.claim.disturbs(self.s, self.t, *self.elements))
        relation = self.system.relations[action.name]
        return self._refutation(self._advances(strictly=False), relation, Not(disturbs))


def termination_goals(
    system: TransitionSystem,
) -> Iterator[tuple[str, tuple[RuleID, ...], Callable[[], list[Term]]]]:
    """Yield the name and rules of each goal, and a function for the terms that must be unsat."""
    for claim in TERMINATIONS:
        if not claim.when(system.reading):
            continue
        proof = _RankingProof(system, claim)
        name = claim.name
        rules = claim.rules
        yield f"{name}/enabled", rules, proof.enabled
        for action in proof.helpful:
            yield f"{name}/decreases/{action.name}", rules, partial(proof.decreases, action)
        for action in proof.actions:
            yield f"{name}/stable/{action.name}", rules, partial(proof.stable, action)
