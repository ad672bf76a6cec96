"""Determine which rules a conforming trace tested: those that another result would violate.

A rule counts only if it explains the observation in every possible run, under every consistent
reading. A restore counts only if it changed a value. `REFUTABLE_BY` limits which kind of result can
test which rule, so a system gets no credit for a rule that it cannot break.
"""

from collections.abc import Container, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any, Final, cast

from msgspec.structs import replace

from clusckpt.oracle.blame import Mismatch, rule_of_mismatch
from clusckpt.oracle.candidates import Candidate
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.rule_coverage import has_service_status, last_change, observed_places
from clusckpt.testkit.conformance.walk_state import KnownCluster, has_succeeded
from clusckpt.testkit.systems.objects import method_of
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, is_under, lies_under
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part, Rulebook
from clusckpt_model.rules.clause import Where
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register.record import RuleID

STATUS: Final = "statuses"
_DATA: Final = ("registry", "containers", "stored")

REFUTABLE_BY: Final[Mapping[RuleID, tuple[str, ...]]] = {
    **{code.rule: (STATUS, "checkpoints", "stored") for code in ControlCode},
    RuleID.CAPTURE_ONLINE: _DATA,
    RuleID.KB_CAPTURE_ONLINE: _DATA,
    RuleID.ROOT_DELETED: ("registry", "stored"),
    RuleID.KB_RESTORE_AT_ONLINE: ("registry", "containers"),
    RuleID.TREE_REPLACED: ("registry",),
    RuleID.NAMES_CASELESS: (STATUS, "checkpoints"),
    RuleID.OFFLINE_OVERWRITTEN: _DATA,
    RuleID.RESTORE_BEFORE_ONLINE: ("registry", "containers"),
    RuleID.DELETED_WITH_RESOURCE: ("checkpoints", "stored"),
    RuleID.IN_BACKUP: (*_DATA, "backup_files"),
    RuleID.INSTANCES: ("registry",),
    RuleID.NOT_PASSED_TO_DLL: ("states",),
    RuleID.KB_CAPTURE_AT_ADD: _DATA,
    RuleID.KB_SAVE_AT_OFFLINE: _DATA,
    RuleID.CRYPTO_CONTAINERS: ("containers",),
    RuleID.ONLINE_STATES: (STATUS, "states"),
    RuleID.OFFLINE_STATES: (STATUS, "states"),
    RuleID.DELETE_STATES: (STATUS,),
    RuleID.MOVE_GROUP: (STATUS, "states", "owners"),
    RuleID.FAILOVER: ("states", "owners"),
    RuleID.RESTORE_DATABASE: (STATUS, *_DATA, "checkpoints"),
}
"""The results that can test each rule: a status, or a part of an observation."""

_RESTATED: Final = {
    RuleID.CAPTURE_ONLINE: RuleID.KB_CAPTURE_ONLINE,
    RuleID.RESTORE_BEFORE_ONLINE: RuleID.KB_RESTORE_AT_ONLINE,
}
"""The rules that KB174070 states again. What tests one tests the other."""

_OBSERVED_AS: Final = {
    Part.COPY: "stored",
    Part.LIST: "checkpoints",
    Part.REGISTRY: "registry",
    Part.CONTAINER: "containers",
}

STATE_RULES: Final[dict[type, RuleID]] = {
    events.OnlineClusterResource: RuleID.ONLINE_STATES,
    events.OfflineClusterResource: RuleID.OFFLINE_STATES,
    events.MoveClusterGroup: RuleID.MOVE_GROUP,
    events.NodeCrash: RuleID.FAILOVER,
}


class RuleCoverage:
    """Collects the tested rules of one program, line by line."""

    def __init__(self, start: ResetParams) -> None:
        """Start with the values that the program sets up."""
        self.rules: set[RuleID] = set()
        self._values: dict[tuple[Folded, Where, Folded], object] = {}
        self._has_waited = False
        self._cluster = KnownCluster(start.cluster)
        self._deleted_roots: set[str] = set()
        """The roots that were deleted while online, and have not been written since."""
        self._lost_a_value: set[tuple[Folded, Where]] = set()
        """The keys that lost a value in the latest observation."""
        self._roots = {
            (resource.name, key_path(root.key, root.view))
            for resource in start.cluster.resources
            for root in resource.registry_checkpoints
        }
        self._changed(
            Observation(
                registry=cast("Any", start.registry), containers=cast("Any", start.containers)
            )
        )

    def add(self, line: TraceLine, followers: Sequence[tuple[FactoredFollower, Rulebook]]) -> None:
        """Record a line that these followers have just accepted."""
        event = line.event
        if isinstance(event, events.RegSetValueEx | events.RegDeleteValue):
            self._values[fold(event.node), key_path(event.key, event.view), fold(event.name)] = (
                getattr(event, "value", None)
            )
        if isinstance(event, events.CryptGenKey):
            self._values[fold(event.node), container_id(event.container), fold("")] = event.keys
        if isinstance(event, events.RegistryWrite | events.CaptureDelayPasses):
            self._has_waited = isinstance(event, events.CaptureDelayPasses)
        self._note_deleted_roots(line)
        changed = self._changed(line.observed or Observation())
        per_reading = []
        for follower, rules in followers:
            tested = set[RuleID]()
            for candidates, part in follower.witnesses(line):
                news = _without_unchanged_keys(part, changed)
                tested |= set.intersection(
                    *({*self._tested(candidate, news, changed)} for candidate in candidates)
                )
            if rules.delays_captures and not self._has_waited:
                tested -= {RuleID.CAPTURE_ONLINE, RuleID.ROOT_DELETED}
            per_reading.append(tested)
        if per_reading:
            self.rules |= set.intersection(*per_reading)
            if _could_reach_dll(line):
                self.rules.add(RuleID.NOT_PASSED_TO_DLL)
            if self._respells_root(line):
                self.rules.add(RuleID.NAMES_CASELESS)
            self.rules |= {same for rule, same in _RESTATED.items() if rule in self.rules}
        self._cluster.follow(line)

    def _note_deleted_roots(self, line: TraceLine) -> None:
        event = line.event
        if not isinstance(event, events.RegistryWrite) or not has_succeeded(line):
            return
        if isinstance(event, events.RegDeleteTree) and event.view == "native":
            watched = self._cluster.hosted_roots(event.node)
            self._deleted_roots |= {root for _, root in watched if is_under(event.key, root)}
        else:
            self._deleted_roots -= {
                root for root in self._deleted_roots if is_under(root, event.key)
            }

    def _respells_root(self, line: TraceLine) -> bool:
        """Return whether a line shows the result of adding or removing a root in another case."""
        event = line.event
        if not isinstance(event, events.ClusterResourceControl) or not method_of(event):
            return False
        is_shown = has_service_status(line) or bool(line.observed and line.observed.checkpoints)
        return is_shown and any(
            root != event.input and fold(root) == fold(event.input or "")
            for root in self._cluster.roots.get(event.resource, ())
        )

    def _changed(self, seen: Observation) -> set[tuple[Folded, Where]]:
        """Record observed values, and return the keys and containers that differ from before."""
        values: dict[tuple[Folded, Where, Folded], object] = {
            (fold(node), key_path(key), fold(name)): value
            for node, tree in seen.registry.items()
            for key, named in tree.items()
            for name, value in (named or {}).items()
        }
        missing = {
            (fold(node), key_path(key))
            for node, tree in seen.registry.items()
            for key, named in tree.items()
            if named is None
        }
        values |= {place: None for place in self._values if place[:2] in missing}
        for node, containers in seen.containers.items():
            values |= {
                (fold(node), container_id(name), fold("")): keys
                for name, keys in containers.items()
            }
        changed = [place for place, value in values.items() if self._values.get(place) != value]
        self._lost_a_value = {place[:2] for place in changed if values[place] is None}
        self._values |= values
        return {place[:2] for place in changed}

    def _tested(
        self, candidate: Candidate, line: TraceLine, changed: Container[tuple[Folded, Where]]
    ) -> Iterator[RuleID]:
        for result, rule in self._explained(candidate, line, changed):
            if result in REFUTABLE_BY.get(rule, ()):
                yield rule

    def _explained(
        self, candidate: Candidate, line: TraceLine, changed: Container[tuple[Folded, Where]]
    ) -> Iterator[tuple[str, RuleID]]:
        """Yield each kind of result in a line, with a rule that explains it."""
        is_request = line.event.traits.origin != "environment"
        if is_request and has_service_status(line) and candidate.outcome:
            yield STATUS, candidate.outcome.rule
        seen = line.observed or Observation()
        if rule := STATE_RULES.get(type(line.event)):
            yield from ((part, rule) for part in ("states", "owners") if getattr(seen, part))
        if any(
            name.upper().endswith((".CPT", ".CPR")) for name in chain(*seen.backup_files.values())
        ):
            yield "backup_files", RuleID.IN_BACKUP
        if any(
            tree and root in self._deleted_roots
            for copies in seen.stored.values()
            for root, tree in copies.items()
        ):
            yield "stored", RuleID.ROOT_DELETED
        for place in observed_places(seen):
            rules = []
            if place.part in {Part.COPY, Part.LIST}:
                rules = _last_changed_by(candidate, place.part, place.subject, place.where)
            elif (place.subject, place.where) in changed:
                rules = [*self._restored(candidate, place)]
            yield from ((_OBSERVED_AS[place.part], rule) for rule in rules)

    def _restored(self, candidate: Candidate, place: Mismatch) -> Iterator[RuleID]:
        """Yield the rules that a restored value tests: the restore, and the capture of its copy."""
        if RuleID.RESTORE_BEFORE_ONLINE not in _last_changed_by(
            candidate, place.part, place.subject, place.where
        ):
            return
        yield RuleID.RESTORE_BEFORE_ONLINE
        yield rule_of_mismatch(candidate.provenance, place)
        if not isinstance(place.where, tuple):
            yield RuleID.CRYPTO_CONTAINERS
            return
        if (place.subject, place.where) in self._lost_a_value:
            yield RuleID.TREE_REPLACED
        if any(lies_under(key_path(root), place.where) for root in self._deleted_roots):
            yield RuleID.ROOT_DELETED
        owners = {name for name, root in self._roots if lies_under(root, place.where)}
        if len(owners) > 1:
            yield RuleID.INSTANCES
        elif (
            len(
                copies := {
                    key[1:] for key in candidate.provenance.latest if key[0] is Part.COPY and key[2]
                }
            )
            == 1
        ):
            yield from _last_changed_by(candidate, Part.COPY, *copies.pop())


def _without_unchanged_keys(line: TraceLine, changed: Container[tuple[Folded, Where]]) -> TraceLine:
    """Drop what tests no rule, once and not for each possible state."""
    if line.observed is None:
        return line
    registry = {
        node: {key: named for key, named in tree.items() if (fold(node), key_path(key)) in changed}
        for node, tree in line.observed.registry.items()
    }
    return replace(line, observed=replace(line.observed, registry=registry))


def _could_reach_dll(line: TraceLine) -> bool:
    """Return whether a Cluster service handled a control code for a resource whose DLL is running.

    A DLL that gets the code hangs, and its resource fails. A system that returns no status, such
    as a Python class, does not dispatch control codes.
    """
    if not isinstance(line.event, events.ClusterResourceControl) or line.returned is None:
        return False
    states = (line.observed or Observation()).states
    return any(
        fold(name) == fold(line.event.resource) and state == "Online"
        for name, state in states.items()
    )


def _last_changed_by(
    candidate: Candidate, part: Part, subject: Folded, where: Where
) -> list[RuleID]:
    """Return the rule that last changed a place, if any. A database restore tests its backup."""
    rule = last_change(candidate, part, subject, where)
    # A lost copy is recorded under the restore rule, and tests nothing.
    if rule is None or (part is Part.COPY and rule is RuleID.RESTORE_BEFORE_ONLINE):
        return []
    is_from_backup = part is Part.COPY and rule is RuleID.RESTORE_DATABASE
    return [rule, RuleID.IN_BACKUP] if is_from_backup else [rule]
