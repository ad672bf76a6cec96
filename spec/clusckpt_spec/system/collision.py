"""Completeness of the collision theorem: every conflict has a schedule that loses data.

`invariants.instances` proves soundness: without a conflict, a resource never receives another
resource's data. This module defines the schedule for the converse. It is parametric in two
resources, a key under a root of each, and a node that can host both. It starts from an initial
state, which has no checkpoints.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from types import SimpleNamespace

import z3
from z3 import And, Not

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import add_checkpoint
from clusckpt_spec.system.actions.lifecycle import begin_online
from clusckpt_spec.system.actions.ownership import move
from clusckpt_spec.system.actions.registry import write
from clusckpt_spec.system.actions.restore import complete_online, replicate, restore, restores
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State, exists, online
from clusckpt_spec.system.symbols import Sorts
from clusckpt_spec.system.terms import Term

COLLISION_RULE = RuleID.INSTANCES
"""The rule that the collision theorem formalizes."""

_SORTS = {
    "loser": "resource",
    "winner": "resource",
    "shared": "node",
    "source": "node",
    "own_root": "key",
    "other_root": "key",
    "contested": "key",
    "ours": "data",
}


@dataclass(frozen=True)
class PlannedStep:
    """One step of a schedule: an action and the names of its arguments."""

    action: Action
    arguments: tuple[str, ...]


@dataclass(frozen=True)
class Collision:
    """The collision schedule for one reading and one choice of resources to move first.

    `loser` loses its data to `winner`. `own_root` and `other_root` are their roots, `contested` is
    a key under both, and `shared` is a node that can host both. `source` is the owner of `winner`
    under readings that only replicate to other nodes. `ours` is the original data of `loser`.
    """

    reading: Reading
    sorts: Sorts
    movers: tuple[str, ...] = ()

    @cached_property
    def elements(self) -> Mapping[str, Term]:
        """The parameters of the schedule by name, as uninterpreted constants."""
        return {name: z3.Const(name, self.sorts.named(sort)) for name, sort in _SORTS.items()}

    @property
    def host(self) -> str:
        """The owner of `winner`: the shared node, or the source of replication."""
        return "shared" if restores(self.reading) else "source"

    @property
    def schedule(self) -> tuple[PlannedStep, ...]:
        """The steps, in order."""
        hosts = {"loser": "shared", "winner": self.host}
        return (
            *(PlannedStep(move, (mover, hosts[mover])) for mover in self.movers),
            PlannedStep(add_checkpoint, ("winner", "other_root")),
            PlannedStep(write, ("shared", "contested", "ours")),
            PlannedStep(add_checkpoint, ("loser", "own_root")),
            *self._online(),
        )

    def _online(self) -> tuple[PlannedStep, ...]:
        begin = PlannedStep(begin_online, ("loser",))
        complete = PlannedStep(complete_online, ("loser",))
        if not restores(self.reading):
            return (begin, complete, PlannedStep(replicate, ("winner", "other_root", "shared")))
        return (
            begin,
            PlannedStep(restore, ("loser", "own_root")),
            complete,
            PlannedStep(begin_online, ("winner",)),
            PlannedStep(restore, ("winner", "other_root")),
        )

    def premises(self, s: State) -> Mapping[str, Term]:
        """The assumptions about the first state, in addition to the initial condition."""
        e = SimpleNamespace(**self.elements)
        host = self.elements[self.host]
        premises = {
            "two resources": e.loser != e.winner,
            "roots": And(s.claims(e.loser, e.own_root), s.claims(e.winner, e.other_root)),
            "one key": And(s.under(e.own_root, e.contested), s.under(e.other_root, e.contested)),
            "one node": And(s.possible(e.loser, e.shared), s.possible(e.winner, e.shared)),
            "the key exists": And(exists(s, e.shared, e.contested), exists(s, host, e.contested)),
            "other data": And(
                e.ours != s.absent(),
                e.ours != s.registry(e.shared, e.contested),
                e.ours != s.registry(host, e.contested),
            ),
            "owners": And(*self._owners(s)),
        }
        if not restores(self.reading):
            premises["another node"] = And(e.source != e.shared, s.possible(e.winner, e.source))
        return premises

    def goal(self, start: State, end: State) -> Mapping[str, Term]:
        """`loser` is online with the data of `winner` instead of its own."""
        e = SimpleNamespace(**self.elements)
        theirs = start.registry(self.elements[self.host], e.contested)
        return {
            "the loser is online": online(end, e.loser),
            "on the shared node": end.owner(e.loser) == e.shared,
            "with its checkpoint": end.checkpoint(e.loser, e.own_root),
            "the data are the winners": end.registry(e.shared, e.contested) == theirs,
            "the loser left others": end.mine(e.loser, e.own_root, e.contested) == e.ours,
            "the winner brought them": end.origin(e.shared, e.contested, e.winner),
        }

    def _owners(self, s: State) -> list[Term]:
        hosts = {"loser": "shared", "winner": self.host}
        owned = {role: s.owner(self.elements[role]) == self.elements[hosts[role]] for role in hosts}
        return [
            Not(is_hosted) if role in self.movers else is_hosted
            for role, is_hosted in owned.items()
        ]


MOVERS: tuple[tuple[str, ...], ...] = ((), ("loser",), ("winner",), ("loser", "winner"))
"""The resources that must be moved first: neither, either one, or both."""
