"""Say how wrong data came about, by comparing the observed tree with those that the trace has seen.

Suppose that N1 and N2 begin with {a: 1} and {z: 9}. Then N1 writes a = 2 and b = 3, and the
resource moves to N2:

| N2 shows | That is | So the fault is in |
|---|---|---|
| {z: 9} | its own old tree | the restore |
| {a: 2, b: 3, z: 9} | the copy, merged into its own tree | the restore |
| {a: 2} | an earlier version | the save at the stop, or a restore of an older copy |
| {a: 1, b: 3} | a mix of two versions | the capture or the restore |
| {a: 7, b: 3} | the copy, with a value that changed on its way | the capture or the restore |
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import takewhile
from operator import attrgetter
from typing import Final, NamedTuple

from clusckpt.oracle.blame.capture_or_restore import CAPTURE_RULES
from clusckpt.oracle.blame.seen_trees import (
    CheckpointHistory,
    SeenTrees,
    Slots,
    Version,
    container_slots,
    data_at,
    matches,
    node_slots,
    slots_of,
    stored_slots,
    versions_after,
)
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Cause, Mismatch, OtherRule, Violation
from clusckpt_model.logs.cluster import capture_seconds
from clusckpt_model.names import lies_under, overlap
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find, key_path, put_key
from clusckpt_model.rules import Part
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.events import RunEvent, Stopped
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register import RuleID

_RESTORE: Final = RuleID.RESTORE_BEFORE_ONLINE
_OFFLINE: Final = RuleID.OFFLINE_OVERWRITTEN
_SAVE: Final = RuleID.KB_SAVE_AT_OFFLINE
_REMOVALS: Final = (RuleID.DELETE_REGISTRY, RuleID.DELETE_CRYPTO, RuleID.DELETED_WITH_RESOURCE)


def end_of(versions: Sequence[Version]) -> Version | None:
    """Return the stop or the failure that ends the lifetime with which some versions begin."""
    lifetime = takewhile(lambda version: version.kind != "start", versions)
    return next((v for v in reversed([*lifetime]) if v.kind in {"stop", "failure"}), None)


class _Explanation(NamedTuple):
    """What a node shows, how the restore can have caused that, and how a wrong copy can."""

    fact: str
    restore: str
    store: str
    store_rule: RuleID
    restore_rule: RuleID = _RESTORE
    is_store_likelier: bool = False


class WrongTree:
    """The data of a node, or a stored copy, that a line shows and no state allows."""

    def __init__(
        self,
        trace: PreparedTrace,
        trees: SeenTrees,
        line: TraceLine,
        violation: Violation,
        wrong: Mismatch,
        nearest: ClusterState,
    ) -> None:
        """`trees` has applied the line. `nearest` is the state that `wrong` compares it with."""
        self._trace, self._trees, self._line, self._violation = trace, trees, line, violation
        self._mismatch, self._nearest = wrong, nearest
        self._observed = line.observed or Observation()
        self._is_copy = wrong.part is Part.COPY
        self._fields: dict[str, str | TraceLine] = {"line": line, "node": wrong.place[1]}
        self._fields["data"] = "key pair" if wrong.part is Part.CONTAINER else "tree"
        self._seen: Slots = {}
        self._wrong: Slots = {}
        if wrong.part is Part.CONTAINER:
            keys = self._observed.containers[wrong.place[1]][wrong.place[2]]
            self._wrong = dict([container_slots(wrong.place[2], keys).popitem()])
        elif wrong.part is Part.REGISTRY:
            path = key_path(wrong.place[2])
            tree = put_key(EMPTY_KEY, path, wrong.expected) if wrong.expected else EMPTY_KEY
            slots = slots_of(path, wrong.seen).items()
            self._wrong = {slot: data for slot, data in slots if data_at(tree, slot) != data}

    def cause(self) -> Cause | None:
        """Return what happened, or None if the trees do not show it."""
        covering = [*filter(self._covers, self._trees.histories)]
        if self._is_copy:
            return self._wrong_copy(covering[0]) if covering else None
        if self._violation.rule in _REMOVALS:
            return self._cause("data on {node} has changed although its checkpoint was removed")
        if not self._wrong:
            return None
        if not covering:
            return self._outside()
        started = [h for h in covering if h.restored_on == self._mismatch.subject]
        if not started or self._violation.rule is RuleID.LOCAL_REGISTRY:
            return self._without_start()
        # Of several instances that share the key, the one that started last has restored it.
        history = max(started, key=attrgetter("restore_number"))
        return self._after_start(history)

    def _covers(self, history: CheckpointHistory) -> bool:
        resource = self._nearest.resources.get(history.resource)
        if resource is None or history.entry.name not in resource.checkpoints:
            return False
        if self._is_copy:
            where = self._mismatch.subject, self._mismatch.where
            return where == (history.resource, history.entry.name)
        return any(
            lies_under(history.root, path) or (name is None and lies_under(path, history.root))
            for path, name in self._wrong
        )

    def _cause(self, template: str, *rules: RuleID, **fields: str | TraceLine | None) -> Cause:
        given = {name: value for name, value in fields.items() if value is not None}
        return Cause(f"At {{line}}, {template}.", self._fields | given, rules)

    def _outside(self) -> Cause:
        other = next(self._nodes_with_wrong_data(), None)
        return self._cause(
            "a key outside every checkpoint has changed on {node}"
            + (": it has the data of {other}" if other and any(self._wrong.values()) else ""),
            RuleID.LOCAL_REGISTRY,
            other=other,
        )

    def _nodes_with_wrong_data(self) -> Iterator[str]:
        for node, tree in self._trees.nodes.items():
            if node != self._mismatch.subject and matches(tree, self._wrong):
                yield self._nearest.nodes[node].name

    def _without_start(self) -> Cause:
        """Describe a change that no restore was due to make."""
        other = next(self._nodes_with_wrong_data(), None)
        if self._violation.rule is _RESTORE and other:
            template = "{node} has the data of {other}, although no restore was due"
            return self._cause(template, other=other)
        template = "{node} does not have the data that was last written there"
        if _RESTORE in self._violation.suspects:
            template += ": either its registry lost that, or a wrong or late restore replaced it"
        return self._cause(template)

    def _look_at(self, history: CheckpointHistory, seen: Slots) -> None:
        """Keep what the line shows of one checkpoint. The wrong data is compared first."""
        under = {slot: data for slot, data in seen.items() if lies_under(history.root, slot[0])}
        self._seen = self._wrong | under
        self._fields["resource"] = self._nearest.resources[history.resource].name
        self._fields["root"] = history.entry.given

    def _wrong_copy(self, history: CheckpointHistory) -> Cause | None:
        self._look_at(history, stored_slots(self._observed, history))
        versions = [*history.versions]
        self._wrong = self._unexpected(versions) if versions else {}
        if not self._wrong:
            return None
        if not any(self._seen.values()):
            return self._cause("{resource} has no stored copy of {root}")
        if write := self._unwatched_write(is_offline=False):
            fact = "has the change of {write}, made while {resource} was not online there"
        elif later := versions_after(versions, self._seen):
            fact = f"is {self._lost(later)}: {self._unsaved(versions, later)[0]}"
        elif write := _missed_write(versions, self._wrong):
            fact = "lacks the change of {write}, and is no earlier tree either"
        else:
            fact = f"was made wrongly: {_changes(versions, self._wrong)}"
        return self._cause(f"the stored copy {fact}", write=write)

    def _unwatched_write(self, *, is_offline: bool) -> TraceLine | None:
        """Return a write of the wrong data where its resource was not online, or nowhere was."""
        for (_, (path, name)), write in reversed(self._trees.unwatched.items()):
            is_deletion = name is None and write.data is None
            if (write.is_offline or not is_offline) and any(
                data == write.data
                and (slot == (path, name) or (is_deletion and lies_under(path, slot[0])))
                for slot, data in self._wrong.items()
            ):
                return write.line
        return None

    def _after_start(self, history: CheckpointHistory) -> Cause | None:
        node, (past, (start, *since)) = self._mismatch.subject, history.split()
        self._look_at(history, node_slots(self._observed, node))
        # What was written after the start says nothing about the restore.
        now = self._trees.nodes[node]
        written = {s for s in self._seen if data_at(now, s) != data_at(start.tree, s)}
        self._seen = {slot: data for slot, data in self._seen.items() if slot not in written}
        if not past or (since and written >= self._wrong.keys()):
            return self._without_start()
        self._wrong = {slot: data for slot, data in self._wrong.items() if slot not in written}
        if matches(past[-1].tree, self._wrong):
            return None  # The model knows better, for example that the quorum was full.
        self._fields["start"] = start.line or self._line
        # A log, unlike a plain trace, shows that a stop was orderly only by this line.
        end = next((v.line for v in reversed(past) if v.kind in {"start", "stop"}), None)
        if end and isinstance(source_of(end).event, Stopped):
            self._fields["last stop"] = end
        found = self._explanation(history, past)
        stored = stored_slots(self._observed, history)
        is_stored = stored and any(matches(v.tree, stored) for v in self._allowed(past))
        if is_stored or not found.store:
            return self._cause(f"{found.fact}: {found.restore}", found.restore_rule)
        causes = [(found.restore, found.restore_rule), (found.store, found.store_rule)]
        (first, rule), (second, other) = causes[::-1] if found.is_store_likelier else causes
        return self._cause(f"{found.fact}: either {first}, or {second}", rule, other)

    def _explanation(self, history: CheckpointHistory, past: list[Version]) -> _Explanation:
        """Compare the observed tree with the node's own, and with the versions before its start."""
        seen, capture = self._seen, self._capture_rule()
        own = self._own_tree(history)
        wrong = self._unexpected(past)
        is_own, is_kept = matches(own, seen), matches(own, wrong)
        is_merged = is_kept and not any(data_at(past[-1].tree, slot) for slot in wrong)
        # Without times, only the suspects tell an offline change from the old data of another node.
        is_possible = self._line.at is not None or _OFFLINE in self._violation.suspects
        write = self._unwatched_write(is_offline=self._violation.rule is not _OFFLINE)
        if is_possible and write:
            self._fields["write"] = write
            fact = "{node} has the change of {write}, made while {resource} was offline"
            merge = f"the restore {'was skipped or ' * is_own}merged the trees"
            restore = merge if is_merged else "no restore overwrote it"
            return _Explanation(fact, restore, "it was captured", _OFFLINE, _OFFLINE)
        # Where a version lacks the root, its restore leaves the node's own tree.
        restored = [v if find(v.tree, history.root) else v._replace(tree=own) for v in past]
        store, later = "", versions_after(restored, seen)
        if later:
            store, capture = self._unsaved(past, later)
        elif missed := _missed_write(past, wrong):
            self._fields["write"], store = missed, "the copy lacks the change of {write}"
        explained = partial(_Explanation, store=store, store_rule=capture)
        lost = later and self._lost(later)
        if is_own:
            restore = "no restore replaced it before the start"
            # Only data that no other tree has shows that the restore is at fault.
            may_lack = self._trees.has_list_changes or not any(wrong.values())
            return explained(
                "{node} still has its own old {data}",
                "the restore was skipped or merged the copy into it" if is_merged else restore,
                store=store or "the copy was missing or incomplete" * may_lack,
            )
        if is_merged:
            fact = f"{{node}} has the copy and also {_counted(wrong)} of its own old tree"
            return explained(fact, "the restore merged the two")
        if later:
            fact, restore = f"{{node}} has {lost}", "the start did not restore the latest copy"
        elif store:
            fact, restore = "{node} has a mix of old and new data", "the restore skipped a part"
        elif is_kept and all(wrong.values()):
            fact = f"{{node}} has the copy, except for {_counted(wrong)} of its own old tree"
            restore = "the restore skipped a part"
        elif other := self._other_checkpoint(history):
            fact, restore = other, "the start did not restore its own copy"
            store = "the capture stored the other data"
        else:
            fact = self._passive_write() or f"on {{node}}, {_changes(past, wrong)}"
            restore, store = "the restore wrote wrong data", "the capture stored wrong data"
        return explained(
            fact, restore, store=store, is_store_likelier=not _has_lost_type(past, wrong)
        )

    def _own_tree(self, history: CheckpointHistory) -> RegistryKey:
        """Return what the node would show without a restore. An application creates its key."""
        own, root = history.replaced, history.root
        is_application = isinstance(source_of(self._line).event, RunEvent)
        is_created = is_application and self._seen.get((root, None)) and not find(own, root)
        return put_key(own, root, EMPTY_KEY) if is_created else own

    def _unexpected(self, past: list[Version]) -> Slots:
        """Return the data that no allowed version has, or else that in which the last differs."""
        return _differences(self._allowed(past), self._seen) or _differences(past[-1:], self._seen)

    def _allowed(self, past: list[Version]) -> list[Version]:
        """Return the versions that the stored copy may be: none of the later ones had to be."""
        saves = self._trace.rules.reading.saves_at_offline
        alive = next((v for v in reversed(past) if v.kind not in {"failure", "wait"}), past[-1])
        for index in reversed(range(len(past))):
            kind = past[index].kind
            # A timed run has waits that its verdict may not need, so its times decide.
            is_due = kind in {"add", "start"} or (kind == "wait" and self._line.at is None)
            is_saved = kind == "stop" and saves and past[-1].kind != "failure"
            if is_saved or is_due or self._is_late(past[index], alive):
                return past[index:]
        return past

    def _is_late(self, write: Version, end: Version) -> bool:
        """Return whether the capture of a write was due when a lifetime ended."""
        began, ended = (source_of(v.line).at if v.line else None for v in (write, end))
        delay = capture_seconds(self._trace.header)
        return began is not None and ended is not None and ended - began > delay

    def _capture_rule(self) -> RuleID:
        suspects = (rule for rule in self._violation.suspects if rule in CAPTURE_RULES)
        return next(suspects, RuleID.CAPTURE_ONLINE)

    def _lost(self, later: Sequence[Version]) -> str:
        """Describe the version before some others."""
        self._fields["first"] = later[0].line or self._line
        # A write after the last stop has begun need not be saved.
        stop = max((n for n, v in enumerate(later) if v.kind in {"stop", "start"}), default=0)
        is_stopped = later[stop].kind == "stop"
        count = sum(v.kind == "write" for v in (later[:stop] if is_stopped else later))
        writes = "the last write{} was" if count == 1 else f"the last {count} writes{{}} were"
        lost = f", so {writes.format(' before the stop' * is_stopped)} lost"
        return "the {data} from before {first}" + lost * bool(count)

    def _unsaved(self, versions: Sequence[Version], later: Sequence[Version]) -> tuple[str, RuleID]:
        """Return what should have stored the first of the `later` versions, and its rule."""
        rules, end, capture = self._trace.rules, end_of(later), self._capture_rule()
        if shown := next((v.line for v in later if self._shows_wrong_slots(v)), None):
            self._fields["shown"] = shown
            return "an older {data} has replaced the copy that {shown} showed", capture
        if later[0].kind == "add":
            return "the checkpoint that {first} adds kept an old copy", capture
        if later[0].kind == "failure":
            return "the key pair was saved although the resource had failed", capture
        if not (end and end.line and end.kind == "stop"):
            return "no capture stored the new {data} in time", capture
        self._fields["stop"] = end.line
        lifetime = takewhile(lambda version: version is not end, later)
        is_due = self._is_late(later[0], end) or any(v.kind == "wait" for v in lifetime)
        # Only an earlier write that has arrived clears a suspected capture.
        has_captured = versions[-len(later) - 1].kind == "write"
        is_due |= RuleID.CAPTURE_ONLINE in self._violation.suspects and not has_captured
        is_due |= not (rules.delays_captures and rules.reading.saves_at_offline)
        is_container = self._mismatch.part is Part.CONTAINER  # Only a stop saves one.
        rule = capture if is_due or is_container else _SAVE
        stop = "the stop at {stop}" + ("" if rule is _SAVE else f" ({_SAVE})")
        if is_due and not is_container:
            return f"the new tree was not captured and {stop} did not save it", rule
        return f"{stop} did not save the new {{data}}", rule

    def _shows_wrong_slots(self, version: Version) -> bool:
        seen = version.line.observed if version.line and version.kind == "observation" else None
        nodes = self._trees.nodes if seen else ()
        return any(seen and self._wrong.keys() <= node_slots(seen, n).keys() for n in nodes)

    def _passive_write(self) -> str:
        """Describe the wrong data if it comes from a node that did not run the resource."""
        if write := self._unwatched_write(is_offline=False):
            self._fields["write"] = write
            return "{node} has the change of {write}, made where {resource} was not online"
        return ""

    def _other_checkpoint(self, history: CheckpointHistory) -> str:
        """Describe the wrong data if another checkpoint has had it, or has the whole tree."""
        for other in self._trees.histories if any(self._wrong.values()) else ():
            resource = self._nearest.resources.get(other.resource)
            if other is history or not (resource and other.versions):
                continue
            copy = find(other.versions[-1].tree, other.root)
            is_shared = overlap(other.root, history.root)
            if (is_shared and not _differences(other.versions, self._wrong)) or (
                copy and matches(put_key(EMPTY_KEY, history.root, copy), self._seen)
            ):
                self._fields |= {"other root": other.entry.given, "other": resource.name}
                return "{node} has the data of another checkpoint, {other root} of {other}"
        return ""

    def other_rule(self, rule: RuleID) -> OtherRule:
        """Return a second rule, with what would distinguish a wrong copy from a wrong restore."""
        root, resource = self._fields["root"], self._fields["resource"]
        return OtherRule(rule, f'the stored copy of {root} of {resource} ("stored")')


def _differences(versions: Sequence[Version], seen: Slots) -> Slots:
    """Return the data that none of some versions has."""
    return {
        slot: data
        for slot, data in seen.items()
        if all(data_at(version.tree, slot) != data for version in reversed(versions))
    }


def _missed_write(versions: Sequence[Version], wrong: Slots) -> TraceLine | None:
    """Return the first line that replaced some data, if all of it is in earlier versions."""
    found = []
    for slot, data in wrong.items():
        if not (later := versions_after(versions, {slot: data})):
            return None
        found.append(later)
    return max(found, key=len)[0].line if found else None


def _counted(slots: Slots) -> str:
    """Count the values, or the keys if there is no value."""
    values = sum(name is not None for _, name in slots)
    count, noun = (values, "value") if values else (len(slots), "key")
    return f"one {noun}" if count == 1 else f"{count} {noun}s"


def _has_lost_type(versions: Sequence[Version], wrong: Slots) -> bool:
    pairs = ((data, data_at(versions[-1].tree, slot)) for slot, data in wrong.items())
    return any(data and right and data[1] == right[1] for data, right in pairs)


def _changes(versions: Sequence[Version], wrong: Slots) -> str:
    """Say how many values are missing, new or changed."""
    kinds: dict[str, Slots] = {}
    for slot, data in wrong.items():
        right = data_at(versions[-1].tree, slot)
        if data and right:
            kind = "arrived with another type" if data[1] == right[1] else "arrived changed"
        else:
            kind = "appeared" if data else "did not arrive"
        kinds.setdefault(kind, {})[slot] = data
    return " and ".join(f"{_counted(slots)} {kind}" for kind, slots in kinds.items())
