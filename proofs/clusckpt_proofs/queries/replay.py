"""Execute a run that the solver found: on the compiled clauses, and on the reference model."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import pairwise, product
from typing import Final

import msgspec
import z3

from clusckpt.files.errors import UnusableInput
from clusckpt.oracle.api import checked_header
from clusckpt_proofs.agreement.scope import VALUE_NAME, FiniteScope
from clusckpt_proofs.agreement.traces import replay_on_model
from clusckpt_proofs.examples.witness_run import run as execute
from clusckpt_proofs.explanation import facts
from clusckpt_proofs.finite.evaluation import Reader
from clusckpt_proofs.finite.instance import Case, rows, sizes
from clusckpt_proofs.proving.decode import argument_names, differences, element_name, instance_name
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.building import NEXT, SYMBOLS
from clusckpt_proofs.queries.formulas import normalized, opened
from clusckpt_proofs.queries.query import Query
from clusckpt_spec.formats.cluster import Group
from clusckpt_spec.formats.events import AnyEvent, RegSetKeySecurity
from clusckpt_spec.formats.trace import Header, Trace
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.system.compiler import Table
from clusckpt_spec.system.symbols import Role
from clusckpt_spec.system.terms import Term

SENTENCES: Final = {
    "write": "Key {key} on {node} is set to {data}.",
    "delete_tree": "Key {key} and its subkeys are deleted on {node}.",
    "capture": "The changed tree under {root} becomes the stored copy of {resource}.",
    "take_snapshot": "The tree under {root} is read for {resource}, but not stored yet.",
    "store_snapshot": "The snapshot of {root} becomes the stored copy of {resource}.",
    "block": "An open handle or a permission now prevents replacing key {key} on {node}.",
    "unblock": "Key {key} on {node} can be replaced again.",
    "add_checkpoint": "Root {root} is added to the checkpoints of {resource}.",
    "remove_checkpoint": "Root {root} is removed from the checkpoints of {resource}.",
    "begin_online": "{resource} starts to come online.",
    "restore": "The stored copy of {root} replaces the tree on the owner of {resource}.",
    "fail_restore": (
        "The restore of {root} for {resource} fails, because key {key} is blocked. The owner "
        "keeps its own tree."
    ),
    "miss_copy": "{resource} cannot come online, because the stored copy of {root} is missing.",
    "replicate": "The stored copy of {root} of {resource} replaces the tree on {node}.",
    "complete_online": "{resource} comes online.",
    "begin_offline": "{resource} starts to go offline.",
    "save": "The tree under {root} is saved while {resource} goes offline.",
    "complete_offline": "{resource} goes offline.",
    "terminate": "{resource} is terminated, and nothing more is saved.",
    "fail": "{resource} fails, and nothing is saved.",
    "move": "{resource} moves to {node}.",
    "crash": "{node} crashes. Its resources go offline without a save.",
    "failover": "{resource} fails over to {node}.",
    "join": "{node} rejoins the cluster with its registry unchanged.",
    "delete": "{resource} is deleted, with its checkpoints and stored copies.",
    "create": "{resource} is created again, without checkpoints.",
    "backup": "The cluster database is backed up, with its checkpoints and stored copies.",
    "restore_database": "The cluster database is restored from the backup on {node}.",
    "lose_copy": "The stored copy of {root} of {resource} is lost from the quorum.",
    "recreate": "The stored copies of {resource} are recreated from the registry of its owner.",
}
"""One sentence for each action of a counterexample. The fields are the action's parameters."""


def violates(run: FiniteRun, formula: Term, *, is_step: bool = False) -> bool:
    """Return whether the compiled clauses lead through a state or step that violates a formula."""
    scope = run.program.scope
    cases = [Case(tables, {}, scope) for tables in _tables_along(run, is_step=is_step)]
    return rows(cases, sizes(scope), Reader()).formula(formula) is not True


def _tables_along(run: FiniteRun, *, is_step: bool) -> list[dict[str, Table]]:
    """Return the table of each symbol in every state of a run, or in every step."""
    states = [run.tables(state) for state in execute(run.program, run.start, run.steps)]
    if not is_step:
        return states
    return [
        before | {name + NEXT: table for name, table in after.items()}
        for before, after in pairwise(states)
    ]


def violating_names(run: FiniteRun, query: Query, written: Term) -> list[str]:
    """Name an element for each variable of a query, such that the run's end violates it."""
    if not query.variables:
        return []
    scope = run.program.scope
    end = _tables_along(run, is_step=query.is_step)[-1]
    constants, body = opened(written)
    chosen: dict[str, int] = {}
    names = []
    # One variable is fixed at a time, while the later ones stay quantified.
    for index, constant in enumerate(constants):
        later = constants[index + 1 :]
        rest = normalized(z3.ForAll(later, body) if later else body)
        sort = constant.sort().name()
        for number in range(sizes(scope)[sort]):
            chosen[constant.decl().name()] = number
            if rows([Case(end, chosen, scope)], sizes(scope), Reader()).formula(rest) is not True:
                names.append(element_name(sort.lower(), number, run.program.rigid))
                break
    return names


def variable_lines(query: Query, names: Sequence[str]) -> tuple[str, ...]:
    """Return the line that says what the variables of a query are at the end of a run."""
    if not names:
        return ()
    pairs = zip(query.variables, names, strict=True)
    values = ", ".join(f"{variable} = {name}" for variable, name in pairs)
    truth = "true" if query.asks_reachable else "false"
    return (f"The formula is now {truth} for {values}.",)


def describe(run: FiniteRun, symbols: frozenset[str]) -> Iterator[str]:
    """Yield the first state, and each step in words with all its effects.

    `symbols` selects the facts of the first state, and the history variables that are shown.
    """
    hidden = {name for name, symbol in SYMBOLS.items() if symbol.role is Role.HISTORY} - symbols
    states = execute(run.program, run.start, run.steps)
    yield "state (false, absent and unrelated entries are omitted):"
    yield from (f"     {fact}" for fact in facts(run.program, run.start, symbols))
    for number, instance in enumerate(run.steps, 1):
        sentence = SENTENCES[instance[0]].format_map(argument_names(run.program, instance))
        yield f"{number}. {instance_name(run.program, instance)}: {sentence}"
        changes = differences(run.program, states[number - 1], states[number])
        shown = [change for change in changes if change.partition("(")[0] not in hidden]
        yield from (f"     {change}" for change in shown or ["no change"])


def trace_of(run: FiniteRun, formula: Term, title: str, *, is_step: bool = False) -> Trace | None:
    """Return the run as a trace of the reference model, if that violates the formula too."""
    tables = run.tables(run.start)
    scope = run.program.scope
    under = tables["under"]
    outermost_first = sorted(range(scope.key), key=lambda key: -sum(under[key]))
    keys = tuple(
        "\\".join(f"K{above + 1}" for above in outermost_first if under[above][key])
        for key in range(scope.key)
    )
    impossible = frozenset(
        (resource, node)
        for resource, node in product(range(scope.resource), range(scope.node))
        if not tables["possible"][resource][node]
    )
    cluster = StartedCluster(
        title,
        scope.node,
        scope.resource,
        keys,
        scope.data - 1,
        run.program.reading,
        impossible,
        owners=tables["owner"],
        registry=tables["registry"],
    )
    return violating_trace(cluster, run, formula, title, is_step=is_step)


def violating_trace(
    cluster: FiniteScope, run: FiniteRun, formula: Term, title: str, *, is_step: bool
) -> Trace | None:
    """Replay a run on the reference model, and return its trace if that violates the formula."""
    try:
        checked_header(title, cluster.header)
        trace, steps = replay_on_model(cluster, run.steps, title, exactly=False)
        return trace if violates(replace(run, steps=steps), formula, is_step=is_step) else None
    except ValueError, UnusableInput:
        return None


@dataclass(frozen=True)
class StartedCluster(FiniteScope):
    """A small cluster with the owners and registries that the solver chose."""

    owners: Table = ()
    registry: Table = ()

    @cached_property
    def header(self) -> Header:
        """The start of the trace, with these owners and registries."""
        header = super().header
        groups = tuple(
            Group(group, self.node_names[node])
            for group, node in zip(self.groups, self.owners, strict=True)
        )
        registry: dict[str, WrittenTree] = {
            node: {
                key: {VALUE_NAME: data - 1} if data > 1 else {}
                for key, data in zip(self.keys, tree, strict=True)
                if data
            }
            for node, tree in zip(self.node_names, self.registry, strict=True)
        }
        return msgspec.structs.replace(
            header,
            cluster=msgspec.structs.replace(header.cluster, groups=groups),
            registry=registry,
        )

    @cached_property
    def events(self) -> tuple[AnyEvent, ...]:
        """The events that can stand for an action."""
        # Unlike an open handle, a denied right outlasts a crash, as `blocked` does.
        rights = product(self.node_names, self.keys, (False, True))
        return (*(RegSetKeySecurity(*right) for right in rights), *super().events)
