"""Which ambiguities bear on a violation.

A choice may excuse a line only if the situation that it is about has occurred. This also keeps the
search for combinations of choices small: most violations have no such ambiguity, or one or two.
"""

from collections.abc import Iterable, Iterator
from itertools import product
from typing import Final

from clusckpt.files.traces.trace_line import has_status
from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.policy import is_from_class, is_from_system
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Report, Violation
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.placements import Placements
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.rules import MSCS_PAGE_RULES, Part
from clusckpt_model.steps.codes.call import container_text, input_bytes, registry_path
from clusckpt_model.steps.dependencies import transitive_dependencies
from clusckpt_spec.ambiguities import AmbiguityID as A
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_BACKUP: Final = events.BackupClusterDatabase | events.RestoreClusterDatabase
_START: Final = events.OnlineClusterResource | events.BringOnline | events.DllOnline
_STOP: Final = events.OfflineClusterResource | events.TakeOffline | events.DllOffline
_FAILURE: Final = events.FailClusterResource | events.Died
_TRANSFER: Final = (
    events.MoveClusterGroup | events.FailoverClusterGroup | events.FailbackClusterGroup
)

_LASTING: Final = (
    (events.LoseStoredCopy, (A.A26, A.A27)),
    (events.CryptGenKey, (A.A39,)),
    (events.DeleteClusterResource, (A.A42,)),
)
"""Events after which an ambiguity can show at any later line."""

_ONLY_DATA: Final = frozenset({A.A30, A.A31, A.A33, A.A39})
"""The ambiguities that only decide when data is copied or dropped."""


def relevant_ambiguities(trace: PreparedTrace, report: Report) -> set[A]:
    """Return the ambiguities whose choice could change the first violation of a report.

    For example, a trace adds a checkpoint, and a later line shows a wrong value. If the add has no
    status, A6 is relevant: the key may have been missing, and the add refused. With status 0 it is
    not. spec/reference/ambiguities.md describes each ambiguity.
    """
    violation = report.violation
    if violation is None:
        return set()
    places = _Places(trace.header)
    found = set[A]()
    unanswered = set[A]()  # those about calls without a status
    last = None
    for line in _until(report.run or trace.lines, violation, report.violating_step):
        last = line
        event = line.event
        if line.observed or not isinstance(event, events.RegistryWrite):
            places.follow(line)
            found.update(*(names for kind, names in _LASTING if isinstance(event, kind)))
            about = {*_about_call(line, places)}
            # These decide more than a status, so a later line can be the first to show them.
            found |= about & {A.A8, A.A33, A.A41}
            unanswered |= about if line.returned is None else set()
    if last is None:
        return found
    part = violation.mismatch.part if violation.mismatch else None
    found |= {*_about_call(last, places)}
    if part in {Part.REGISTRY, Part.CONTAINER}:
        found -= {A.A33, A.A42}  # The copy that a removal or a deletion leaves is never restored.
        found |= unanswered & {A.A6}  # A refusal that nobody saw must not excuse lost data.
    else:
        found |= unanswered | ({A.A35} if part is Part.BACKUP else set())
    seen = last.observed or Observation()
    # A control code restores nothing, so its error is no sign of a failed restore.
    is_refused_code = isinstance(last.event, events.ClusterResourceControl) and part is not None
    has_failed_call = call_failed(last) and not is_refused_code
    if has_failed_call or "Failed" in (*seen.states.values(), *seen.groups.values()):
        found |= {A.A26, A.A27}  # A failed restore or a missing copy may be the cause.
    if places.had_blocked_start:
        found |= {A.A25, A.A26, A.A28}  # These say what follows a failed restore.
    # In a long history of instances, an optional overwrite at any moment would explain any loss.
    is_busy = (
        trace.history and trace.history.is_long_with_shared_keys and places.is_in_use(violation)
    )
    found.update(() if is_busy else places.early_restores(violation, seen))
    return found if _may_depend_on_data(trace.header, last, part) else found - _ONLY_DATA


def _until(
    lines: Iterable[TraceLine], violation: Violation, last_step: Step | None
) -> Iterator[TraceLine]:
    """Yield the lines up to a violation. The steps of a run need not be in file order."""
    for line in lines:
        if not last_step and line.number > violation.line:
            return
        yield line
        if last_step and isinstance(line, Step) and line.rank == last_step.rank:
            return


def _may_depend_on_data(header: Header, line: TraceLine, part: Part | None) -> bool:
    """Return whether other data could explain a mismatch.

    In a log, an early restore can create the key that lets an add succeed. A class gets only calls
    that succeed, so these alone decide its lists, and its states and owners after a backup call.
    """
    is_backup_call = isinstance(line.event, _BACKUP)
    is_fixed = part is Part.LIST or (is_backup_call and part in {Part.STATE, Part.OWNER, None})
    return not (is_fixed and is_from_class(header))


def _about_call(line: TraceLine, places: _Places) -> Iterator[A]:
    """Yield the ambiguities about the result of a control code or a backup call."""
    event = line.event
    if isinstance(event, _BACKUP):
        yield A.A43
    if not isinstance(event, events.ClusterResourceControl):
        return
    code = control_code(event.code)
    is_add = code.name.startswith("ADD")
    is_key = "REGISTRY" in code.name
    parse = registry_path if is_key else container_text
    is_malformed = parse(MSCS_PAGE_RULES, input_bytes(event)) is None
    may_have_failed = line.returned is None or call_failed(line)
    may_be_missing = is_add and not (places.is_class or places.shows_key(line, event))
    applies = {
        A.A6: may_be_missing and is_key,
        A.A8: is_malformed,
        A.A10: is_key and places.has_views,
        A.A11: is_key and places.has_views and not is_add,
        A.A20: not is_key,
        A.A21: not is_key and is_malformed,
        A.A22: is_add and is_key,
        A.A33: not is_add,
        A.A37: event.access != "All",
        A.A41: may_be_missing and may_have_failed,
        A.A43: code.name.endswith(("BIT", "_EX")),
    }
    yield from (name for name in applies if applies[name] and code.needs_all_access)


class _Places:
    """Tracks where each resource is known to run, and where it has arrived without starting."""

    def __init__(self, header: Header) -> None:
        self._start = start = initial_state(header)
        self._groups = {name: resource.group for name, resource in start.resources.items()}
        self._owners = {name: group.owner for name, group in start.groups.items()}  # if known
        self._placements = Placements(start)
        self._started: set[Folded] = set()
        self._arrived: set[tuple[Folded, Folded]] = set()
        # Normally a start overwrites an earlier restore, and the header has all roots.
        self._is_plain = True
        self._is_settled = is_from_system(header)
        self.is_class = is_from_class(header)  # It is never asked to add a missing key.
        self._has_moved = self._may_be_pending = self.had_blocked_start = False
        self._blocked: set[Folded] = set()
        self.has_views = any(
            root.view != "native"
            for resource in header.cluster.resources
            for root in resource.registry_checkpoints
        )

    def follow(self, line: TraceLine) -> None:
        event = line.event
        seen = line.observed or Observation()
        name = fold(getattr(event, "resource", ""))
        for placed, placement in self._placements.follow(line).items():
            self._groups[placed] = placement.group
        if isinstance(event, _START) and not call_failed(line):
            self._started |= {name, *self._providers(name)}
        elif isinstance(event, _STOP | _FAILURE):
            self._started -= {name, *(r for r in self._started if name in self._providers(r))}
        elif isinstance(event, events.ClusterResourceControl):
            code = control_code(event.code)
            self._is_plain &= not code.needs_all_access
            self.has_views |= code.name.endswith("BIT")
        elif isinstance(event, events.LoseStoredCopy):
            self._is_plain = False
        for resource, state in seen.states.items():
            (self._started.add if state == "Online" else self._started.discard)(fold(resource))
        self._follow_owners(line, name)
        self._follow_blocks(line, name)
        self._owners |= {fold(group): fold(node) for group, node in seen.owners.items()}
        self._arrived = {place for place in self._arrived if not self._runs_on(*place)}

    def _follow_blocks(self, line: TraceLine, resource: Folded) -> None:
        """Note whether a restore may have been due on a node that has had a blocked key."""
        event = line.event
        node = fold(getattr(line.event, "node", None) or "")
        if isinstance(event, events.Hindrance):
            self._blocked.add(node)
            self.had_blocked_start |= self._may_be_pending
        elif isinstance(event, _START | _TRANSFER | _FAILURE) or event.traits.starts != "none":
            owner = self._owners.get(self._groups.get(resource, fold(getattr(event, "group", ""))))
            down = {node} if isinstance(event, events.NodeCrash) else set()
            self.had_blocked_start |= (
                owner in self._blocked if owner else bool(self._blocked - down)
            )
            self._may_be_pending |= not self._is_settled and not has_status(
                line, Status.ERROR_SUCCESS
            )

    def _follow_owners(self, line: TraceLine, resource: Folded) -> None:
        event = line.event
        node = fold(getattr(line.event, "node", None) or "")
        if isinstance(event, _TRANSFER):
            self._arrive({fold(event.group)}, None if call_failed(line) else node)
        elif isinstance(event, _FAILURE):
            self._arrive({self._groups.get(resource, resource)}, may_go_on=True)
        elif isinstance(event, events.NodeCrash):
            self._arrive({g for g in self._start.groups if self._owners.get(g, node) == node})
        elif event.traits.reach == "cluster" and event.traits.starts != "none":
            self._arrive({*self._start.groups})

    def _arrive(
        self, groups: set[Folded], node: Folded | None = None, *, may_go_on: bool = False
    ) -> None:
        """Record that groups have gone to a node, or may have gone to any.

        After a failure, or with a preferred owner, a group may go on before anything starts.
        """
        self._has_moved = True
        stopped = {
            name
            for name, group in self._groups.items()
            if group in groups
            if may_go_on or self._start.groups[group].preferred or name not in self._started
        }
        self._arrived.update(product(stopped, [node] if node else self._start.nodes))
        self._owners = {name: owner for name, owner in self._owners.items() if name not in groups}
        self._owners |= dict.fromkeys(groups, node) if node else {}

    def shows_key(self, line: TraceLine, add: events.ClusterResourceControl) -> bool:
        """Return whether a line shows that the key of a plain add exists on the owner."""
        owner = self._owners.get(self._groups.get(fold(add.resource), fold("")))
        registry = line.observed.registry if line.observed else {}
        trees = [tree for node, tree in registry.items() if owner in {None, fold(node)}]
        is_plain = bool(trees) and not self.has_views and add.host_node is None
        return is_plain and all(tree.get(add.input or "") is not None for tree in trees)

    def _providers(self, name: Folded) -> set[Folded]:
        placement = self._placements.latest.get(name)
        has_any = placement and placement.dependencies  # A recreated resource has none.
        return transitive_dependencies(self._start, [name]) if has_any else set()

    def _runs_on(self, resource: Folded, node: Folded) -> bool:
        return resource in self._started and self._owners.get(self._groups[resource]) == node

    def _covering(self, key: object) -> list[Folded]:
        return [
            name
            for name, resource in self._start.resources.items()
            for entry in resource.checkpoints.values()
            if not isinstance(key, tuple) or (entry.root and overlap(entry.folded_root, key))
        ]

    def is_in_use(self, violation: Violation) -> bool:
        """Return whether wrong data is on a node where a resource that covers it is online."""
        wrong = violation.mismatch
        return wrong is not None and any(
            self._runs_on(name, wrong.subject) for name in self._covering(wrong.where)
        )

    def early_restores(self, violation: Violation, seen: Observation) -> Iterator[A]:
        """Yield A30 and A31 if a line shows data on a node where its resource is not online."""
        wrong = violation.mismatch
        nodes = {*map(fold, (*seen.registry, *seen.containers))}
        key = wrong.where if wrong and wrong.part is Part.REGISTRY else None
        resources = self._covering(key)
        places = {*product(resources, [wrong.subject] if wrong and key else nodes)}
        is_unknown = bool(nodes) and (self.had_blocked_start or not self._is_plain)
        is_stopped = not self._started.issuperset(name for name, _ in places)
        if places & self._arrived or (self._has_moved and (is_unknown or is_stopped)):
            yield A.A30
        if is_unknown or not all(self._runs_on(*place) for place in places):
            yield A.A31
