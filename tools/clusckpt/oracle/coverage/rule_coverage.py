"""Find the rules that a trace tests: breaking such a rule would have failed the run.

`RuleCoverage` decides that for every entry point. A rule counts only if it explains a result in
every possible run, under every consistent reading. A restore counts only if it changed a value, and
a rule about what is stored only if `WrongCopies` has a value other than the observed one.
A value counts for nothing if a write with an unknown result or position can explain it.
`REFUTABLE_BY` limits which kind of result can test which rule. In doubt, a rule does not count.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager

from clusckpt.files.traces.trace_line import has_succeeded, status_number
from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.coverage.arrivals import NEED_AN_ARRIVAL
from clusckpt.oracle.coverage.known_values import (
    Values,
    container_slot,
    upwards,
)
from clusckpt.oracle.coverage.latest_changes import LatestChanges
from clusckpt.oracle.coverage.named_roots import named_root
from clusckpt.oracle.coverage.overlaps import Overlaps, Write
from clusckpt.oracle.coverage.refutable import (
    REFUTABLE_BY,
    RESTATED,
    STATE_RULES,
    STATUS,
    could_reach_dll,
    has_service_status,
    shows_backed_up_copy,
)
from clusckpt.oracle.coverage.replayed_cluster import ReplayedCluster
from clusckpt.oracle.coverage.wrong_copies import Slot, WrongCopies
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factored.provenance import Witness
from clusckpt.oracle.following.factory import follower_for
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part, Rulebook
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import CheckpointKind, CheckpointName
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Header, Observation, ObservedTree, Trace, TraceLine
from clusckpt_spec.register import RuleID


class RuleCoverage:
    """Collects the tested rules of one trace, line by line.

    `exercised` has each rule that explains a result. `tested` also asks that the trace would have
    exposed the plain way to break the rule, which for three rules takes `Arrivals`. A caller whose
    trace does not read everything after each start also calls `cluster.note_new_owner` and
    `cluster.values.note_restore`.

    Attributes:
        cluster: what the calls so far have done.
        _has_changed_value: whether a value, and not just a key, was seen to change without a write.
        _requests: the rule of the latest request for each resource's state and each group's owner.
        _controlled: the resources that got a control code, and that nothing has restarted since.
        _last: by node, the registry that the latest line observed.
        _shown: the values that the latest line shows, by node and key. A key that looks as in the
            line before may be left out.
        _changed: the keys and containers that this line shows changed, and if they lost a value.
    """

    def __init__(
        self,
        start: ResetParams | Header,
        run: Iterable[TraceLine] = (),
    ) -> None:
        """Start with the initial cluster. If the lines can overlap, `run` has all of them."""
        self.exercised: set[RuleID] = set()
        self.cluster = ReplayedCluster(start, Overlaps(run))
        self._values = self.cluster.values
        self._arrivals = self.cluster.arrivals
        self._has_changed_value = False
        self._requests: dict[tuple[str, Folded], RuleID] = {}
        self._controlled: set[Folded] = set()
        self._last: dict[Folded, ObservedTree] = {}
        self._shown: dict[Folded, dict[FoldedPath, Values]] = {}
        self._changed: dict[tuple[Folded, Where], bool] = {}

    @property
    def tested(self) -> frozenset[RuleID]:
        """The rules that a report may call tested."""
        shown = self._arrivals.shown
        tested = self.exercised - (NEED_AN_ARRIVAL - shown)
        if not self._has_changed_value:
            tested.discard(RuleID.KB_RESTORE_AT_ONLINE)
        # An overwrite by another instance is explained by the restore.
        if RuleID.INSTANCES in shown and RuleID.RESTORE_BEFORE_ONLINE in self.exercised:
            tested.add(RuleID.INSTANCES)
        return frozenset(tested)

    @contextmanager
    def withholding(self, rules: frozenset[RuleID]) -> Iterator[None]:
        """Give the lines of a block no credit for some rules. Earlier lines keep theirs."""
        withheld = {*rules}.union(*(pair for pair in RESTATED.items() if rules.intersection(pair)))
        unexercised = withheld - self.exercised
        unshown = withheld - self._arrivals.shown
        yield
        self.exercised -= unexercised
        self._arrivals.shown -= unshown

    def add(self, line: TraceLine, followers: Sequence[tuple[ProductFollower, Rulebook]]) -> None:
        """Record a line that these followers have just accepted."""
        if not followers or self.cluster.postpones_death(line):
            return
        first_follower, first_rules = followers[0]
        witnesses = [*first_follower.witnesses(line)]
        copies = [self.cluster.wrong_copies(rules) for _, rules in followers]
        self.exercised.update(self._tested_by_call(line), self._tested_by_deletion(line, copies))
        if has_succeeded(line):
            self._note_request(line.event)
        self.cluster.apply(line)
        components: dict[int, Sequence[Candidate]] = {}
        for found in (witness.controls for witness in witnesses if witness.controls):
            components.setdefault(id(found[-1].state), found)
        for found in components.values():
            self.cluster.note_hosts([candidate.state for candidate in found], line.event)
        self._observe(line, copies)
        if line.observed and not line.observed.registry and self.cluster.has_waited:
            self._note_captured_overwrites(line, line.observed)
        new = self._tested(line, witnesses, first_rules) - self.exercised
        for follower, rules in followers[1:]:
            if new:  # The other readings can only take rules away, and asking them is slow.
                new &= self._tested(line, follower.witnesses(line), rules)
        self.exercised |= new
        self.exercised |= {same for rule, same in RESTATED.items() if rule in self.exercised}

    def _tested_by_call(self, line: TraceLine) -> Iterator[RuleID]:
        """Yield the rules that a call tests in any run, given the state before it."""
        if self._is_online_after_code(line):
            yield RuleID.NOT_PASSED_TO_DLL
        if self._respells_root(line):
            yield RuleID.NAMES_CASELESS
        if self._starts_without_old_copies(line):
            yield RuleID.DELETED_WITH_RESOURCE

    def _is_online_after_code(self, line: TraceLine) -> bool:
        """Return whether a line shows a resource that has stayed online since a control code."""
        event = line.event
        states = line.observed.states if line.observed else {}
        online = {fold(name) for name, state in states.items() if state == "Online"}
        if could_reach_dll(line):
            name = resource_of(event)
            host = self.cluster.hosts.get(name)
            if name in online or (host and host.is_running):
                self._controlled.add(name)
        elif line.at is not None or not isinstance(source_of(line).event, events.Observe | Write):
            self._controlled.clear()
        self._controlled -= {*map(fold, states)} - online
        return not online.isdisjoint(self._controlled)

    def _note_request(self, event: events.AnyEvent) -> None:
        match event:
            case events.OnlineClusterResource() | events.OfflineClusterResource():
                self._requests["states", fold(event.resource)] = STATE_RULES[type(event)]
            case events.FailClusterResource():
                self._requests.pop(("states", fold(event.resource)), None)
            case events.MoveClusterGroup():
                self._requests["owners", fold(event.group)] = RuleID.MOVE_GROUP
            case events.NodeCrash():
                self._requests.clear()

    def _starts_without_old_copies(self, line: TraceLine) -> bool:
        """Return whether a recreated resource starts, and keeps what its old copies lack."""
        event = line.event
        seen = line.observed
        if not (seen and isinstance(event, events.OnlineClusterResource) and has_succeeded(line)):
            return False
        name = fold(event.resource)
        host = self.cluster.hosts.get(name)
        if name not in self.cluster.deleted or host is None or host.is_running:
            return False
        trees = {fold(node): tree for node, tree in seen.registry.items()}
        shown = self._values.shown_by(trees.get(host.node, {}), seen)
        for slot in self.cluster.deleted.lost_at_start(name):
            data = shown.get(slot[0], {}).get(slot)
            if data and self._is_certain(line, slot, data):
                return True
        return False

    def _is_certain(self, read: TraceLine, slot: Slot, data: object) -> bool:
        """Return whether no uncertain write, on any node, can explain some observed data."""
        if self._values.is_doubted(None, slot, data):
            return False
        return (slot, data) not in self.cluster.overlapping_data(read, None)

    def _tested_by_deletion(self, line: TraceLine, copies: Sequence[WrongCopies]) -> set[RuleID]:
        """Return what the status of `RegDeleteValue` tests, which shows whether a value exists."""
        if not isinstance(line.event, events.RegDeleteValue) or line.returned is None:
            return set()
        node = fold(line.event.node)
        (slot,) = self._values.written_by(line.event)
        overlapping = dict(self.cluster.overlapping_data(line, None))
        if slot in overlapping or self._values.doubted(slot):
            return set()
        is_missing = status_number(line.returned) == Status.ERROR_FILE_NOT_FOUND.value
        is_new = has_succeeded(line) and self._values.is_missing(node, slot)
        if not (is_new or (is_missing and self._values.is_change(node, slot, None))):
            return set()
        self._note_changed_key(node, slot[0], in_value=True)
        shown: Values = {slot: None} if is_missing else {}
        refuted = [{*dict(wrong.refuted_by_registry(node, shown, ()))} for wrong in copies]
        return {RuleID.RESTORE_BEFORE_ONLINE, *set.intersection(*refuted)}

    def _respells_root(self, line: TraceLine) -> bool:
        """Return whether a line shows the result of adding or removing a root in another case."""
        event = line.event
        if not isinstance(event, events.ClusterResourceControl) or not event.input:
            return False
        if control_code(event.code).rule not in {RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY}:
            return False
        is_shown = has_service_status(line) or bool(line.observed and line.observed.checkpoints)
        root = self.cluster.roots.by_key.get(named_root(event.input), {}).get(
            fold(event.resource), ""
        )
        return is_shown and root != event.input and fold(root) == fold(event.input)

    def _observe(self, line: TraceLine, copies: Sequence[WrongCopies]) -> None:
        """Update the known values, and record the keys that differ from them.

        If a value was 1 and is now 2, `_changed` has False for its key. If it is gone, it has True.
        """
        seen = line.observed or Observation()
        self.cluster.may_restart.difference_update(map(fold, seen.states))
        self._shown = {}
        self._changed = {}
        # A key that looks as in the last line tests a rule only if a wrong restore would change it.
        copies = () if line.event.traits.is_write else copies
        differing = {*wrong.paths(self.exercised) for wrong in copies if self._last}
        for spelled, tree in seen.registry.items():
            node = fold(spelled)
            last = self._last.get(node, {})
            new = {
                key: named
                for key, named in tree.items()
                if key not in last or last[key] != named or key_path(key) in differing
            }
            self._shown[node] = self._values.shown_by(tree if seen.whole_tree else new, seen)
            for path, values in self._shown[node].items():
                if changed := self.cluster.read(line, node, values):
                    self._changed[node, path] = None in changed.values()
                    self._note_changed_key(node, path, in_value=self._is_value(node, changed))
            self._arrivals.note_read(node)
        self._last = {fold(node): tree for node, tree in seen.registry.items()}
        self._observe_containers(line, seen)
        if self._values.has_unknown_results:
            self._confirm_by_copies(seen)

    def _confirm_by_copies(self, seen: Observation) -> None:
        """Record the writes with an unknown result that a stored copy shows."""
        for resource, copies in seen.stored.items():
            if host := self.cluster.hosts.get(fold(resource)):
                for tree in copies.values():
                    for values in self._values.shown_by(tree or {}, seen).values():
                        self._values.confirm(host.node, values)

    def _is_value(self, node: Folded, changed: Values) -> bool:
        """Return whether some changes include a value, or the removal of a subkey that had one."""
        if any(name is not None for _, name in changed):
            return True
        removed = (path for (path, _), exists in changed.items() if not exists)
        return any(self._values.had_values_under(node, path) for path in removed)

    def _observe_containers(self, line: TraceLine, seen: Observation) -> None:
        for spelled, containers in seen.containers.items():
            node = fold(spelled)
            for name, keys in containers.items():
                slot = container_slot(name)
                had_container = self._values.possible(node, slot) != {None}
                if self.cluster.read(line, node, {slot: keys}):
                    self._changed[node, container_id(name)] = keys is None
                    if keys is not None:
                        self._has_changed_value = True
                        self._arrivals.note_new_keys(node, had_container=had_container)

    def _note_changed_key(self, node: Folded, path: FoldedPath, *, in_value: bool) -> None:
        roots = self.cluster.roots.above(path)
        self._has_changed_value |= in_value and bool(roots)
        self._arrivals.note_changed_key(node, roots, in_value=in_value)

    def _note_captured_overwrites(self, line: TraceLine, seen: Observation) -> None:
        """Find an overwrite in the stored copy of the instance that was met.

        Call this only when no capture is pending: the copy then shows the registry of its node.
        """
        for spelled, copies in seen.stored.items():
            name = fold(spelled)
            host = self.cluster.hosts.get(name)
            for root, tree in copies.items():
                if (
                    host
                    and host.is_running
                    and self._arrivals.was_met(name, host.node, named_root(root))
                ):
                    for path, values in self._values.shown_by(tree or {}, seen).items():
                        names = {
                            slot[1]
                            for slot, data in values.items()
                            if self._values.is_change(host.node, slot, data)
                            if self._is_certain(line, slot, data)
                        }
                        if names:
                            self._note_changed_key(host.node, path, in_value=names != {None})

    def _tested(
        self, line: TraceLine, witnesses: Iterable[Witness], rules: Rulebook
    ) -> set[RuleID]:
        """Return the rules that a line tests under one reading. Known ones may be left out."""
        wrong = self.cluster.wrong_copies(rules)
        found = {*self._evident(line, wrong)}
        for witness in witnesses:
            part = witness.part
            seen = witness.part.observed
            keys = [*self._changed_keys(part)]
            if seen and not (keys or seen.stored or seen.containers or seen.checkpoints):
                continue  # Nothing here can test a rule, and building the candidates is slow.
            explained = ({*self._explained(run, part, keys)} for run in witness.candidates())
            # The other runs can only take rules away, so they matter only if one is new.
            if new := {pair for pair in next(explained, ()) if pair[1] not in self.exercised}:
                found |= new.intersection(*explained)
        tested = {rule for result, rule in found if result in REFUTABLE_BY.get(rule, ())}
        is_early = rules.delays_captures and not self.cluster.has_waited
        return tested - {RuleID.ROOT_DELETED} if is_early else tested

    def _evident(self, line: TraceLine, wrong: WrongCopies) -> Iterator[tuple[str, RuleID]]:
        """Yield the kinds of result that test a rule in any run, each with that rule.

        After a move of G, any line that shows the owner of G yields ("owners", MOVE_GROUP).
        """
        seen = line.observed or Observation()
        for result, names in (("states", seen.states), ("owners", seen.owners)):
            asked = [self._requests.get((result, fold(name))) for name in names]
            asked += [STATE_RULES.get(type(line.event))] if names else []
            yield from ((result, rule) for rule in asked if rule)
        if shows_backed_up_copy(seen):
            yield "backup_files", RuleID.IN_BACKUP
        if seen.stored:
            yield from (("stored", rule) for rule in self._tested_by_copies(line, seen, wrong))
        for node, keys in self._shown.items():
            for path in keys:
                for rule in self._tested_by_key(line, node, path, wrong):
                    yield "registry", rule

    def _tested_by_copies(
        self, line: TraceLine, seen: Observation, wrong: WrongCopies
    ) -> Iterator[RuleID]:
        differing = {*wrong.paths(self.exercised)}
        for resource, copies in seen.stored.items():
            for root, tree in copies.items():
                if tree and named_root(root) in self.cluster.deleted_roots:
                    yield RuleID.ROOT_DELETED  # The copy has outlived its root.
                if tree is None and self.cluster.deleted.had_copy(fold(resource), root):
                    yield RuleID.DELETED_WITH_RESOURCE
                # A whole tree also shows the keys that it lacks, so none of it can be left out.
                relevant = {
                    key: named
                    for key, named in (tree or {}).items()
                    if seen.whole_tree or key_path(key) in differing
                }
                for values in self._values.shown_by(relevant, seen).values():
                    for rule, slot in wrong.refuted_by_copy(fold(resource), values, self.exercised):
                        if self._is_certain(line, slot, values[slot]):
                            yield rule

    def _tested_by_key(
        self, line: TraceLine, node: Folded, path: FoldedPath, wrong: WrongCopies
    ) -> Iterator[RuleID]:
        """Yield the rules that the values of a key test: the restore, and those about its copy."""
        values = self._shown[node][path]
        has_changed = (node, path) in self._changed
        for rule, slot in wrong.refuted_by_registry(node, values, self.exercised):
            is_restored = has_changed or self.cluster.has_restored(node, slot[0])
            if is_restored and self._is_certain(line, slot, values[slot]):
                yield rule
        if has_changed:
            yield RuleID.RESTORE_BEFORE_ONLINE
            if self._changed[node, path]:
                yield RuleID.TREE_REPLACED
            if not self.cluster.deleted_roots.isdisjoint(upwards(path)):
                yield RuleID.ROOT_DELETED

    def _changed_keys(self, line: TraceLine) -> Iterator[FoldedPath]:
        """Yield the keys in a part of a line that a restore has changed."""
        if line.observed is None:
            return
        for node, tree in line.observed.registry.items():
            yield from (path for path in map(key_path, tree) if (fold(node), path) in self._changed)

    def _explained(
        self, candidate: Candidate, line: TraceLine, keys: Iterable[FoldedPath]
    ) -> Iterator[tuple[str, RuleID]]:
        """Yield each kind of result in a line, with a rule that explains it in one run."""
        is_request = line.event.traits.origin != "environment"
        if is_request and has_service_status(line) and candidate.outcome:
            yield STATUS, candidate.outcome.rule
        seen = line.observed or Observation()
        changes = LatestChanges(candidate.provenance)
        for resource in seen.checkpoints:
            last = changes.last(Part.LIST, fold(resource), None)[1]
            # The empty list of a new resource shows nothing, unless its name had checkpoints.
            if last and (
                last is not RuleID.DELETED_WITH_RESOURCE or fold(resource) in self.cluster.deleted
            ):
                yield "checkpoints", last
        for resource, roots in seen.stored.items():
            for root in roots:
                copy = CheckpointName(CheckpointKind.REGISTRY, fold(root))
                yield from (("stored", by) for by in changes.stored_by(fold(resource), copy))
        for node, names in seen.containers.items():
            for place in {
                (fold(node), container_id(name)) for name in names
            } & self._changed.keys():
                last = changes.last(Part.CONTAINER, *place)[1]
                if last is RuleID.RESTORE_BEFORE_ONLINE:
                    yield from (("containers", last), ("containers", RuleID.CRYPTO_CONTAINERS))
        yield from (("registry", rule) for key in keys for rule in self._restored(changes, key))

    def _restored(self, changes: LatestChanges, path: FoldedPath) -> Iterator[RuleID]:
        """Yield the rule that stored the copy which a restored key shows."""
        resources = [*self.cluster.covering(path)]
        if len(changes.copies) == 1 and len(resources) <= 1:
            yield from changes.stored_by(*changes.copies[0])
        elif not changes.copies and len(resources) == 1:
            # A restore of the database changes every copy of a resource, and names none.
            yield from changes.stored_by(resources[0], None)


def rules_tested(trace: Trace, rules: Rulebook) -> frozenset[RuleID]:
    """Return the rules that a trace tests, up to and including its first violation."""
    follower = follower_for(trace.header, rules)
    coverage = RuleCoverage(trace.header)
    for line in trace.lines:
        follower.follow(line)
        if follower.has_ended or follower.is_undecided:
            break
        coverage.add(line, [(follower, rules)])
    violation = report_of(follower.result()).violation
    exercised = frozenset(coverage.exercised)
    return exercised if violation is None else exercised | {violation.rule}
