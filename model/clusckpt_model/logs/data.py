"""The lines that write and read, and our conventions about whose writes and reads they are."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator
from functools import cache
from typing import Final, NamedTuple

from clusckpt_model.logs.actions import Action, AtMost, Effect, Option, Test, Var
from clusckpt_model.logs.checkpoint_rules import (
    MAY_RESTORE_AGAIN,
    content_of,
    created,
    finds,
    matches,
    owes_captures,
    touched,
    watched,
)
from clusckpt_model.logs.cluster import (
    AT_ONCE,
    EVENTUALLY,
    ONLINE,
    OPTIONAL,
    RUNNING,
    SHOWN_FOR_GROUP,
    STARTING,
    STOPPING,
    TERMINATED,
    Checkpoint,
    Item,
    Log,
    Resource,
    Write,
    container_path,
    down,
)
from clusckpt_model.logs.evidence import logged_ends, may_be_starting, reaches_own_line
from clusckpt_model.logs.gaps import has_stopped_in_time, is_after_write
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.statuses import status_of
from clusckpt_model.logs.unexplained import Unexplained
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Observation, ObservedTree


class _NextStart(NamedTuple):
    """How a write or a read on some node relates to the next `Started` line of a resource.

    Attributes:
        is_here: that line is on the same node.
        is_far: it is, but too late for its start to have begun, and no line ends a run before it.
        overlaps, is_overtaken: the call overlaps such a line on the same node, or on another.
    """

    is_here: bool = False
    is_far: bool = False
    overlaps: bool = False
    is_overtaken: bool = False


class _Change(NamedTuple):
    """What all writes of one kind to one key have in common."""

    checkpoints: list[Checkpoint]
    effects: list[Effect]
    on_change: list[Effect]
    deadlines: list[Effect]


class _Excuses(NamedTuple):
    """The resources that need not capture a write, although they are running.

    Attributes:
        without_run: those whose start at this time fails or logs no `Started`. It writes nothing.
        before_crash: those whose node may crash unlogged before the capture is due.
    """

    without_run: frozenset[Resource] = frozenset()
    before_crash: frozenset[Resource] = frozenset()


_NO_EXCUSES: Final = _Excuses()


def _ways_to_write(
    write: Moment, sign: Action, effect: Action, deleted: Var | None
) -> list[Action]:
    """Return the actions that the status of a write allows: its `effect`, or only a `sign` of life.

    The status of a deletion also shows whether the `deleted` value or key existed.
    """
    status = status_of(write.line)
    if deleted is not None and status == Status.ERROR_FILE_NOT_FOUND:
        return [sign.includes(finds(deleted.is_unset))]
    if deleted is not None and status == Status.ERROR_SUCCESS:
        effect.includes(finds(deleted.is_set))
    if status is None or status == Status.ERROR_SUCCESS:
        return [effect]
    refused = Action().includes(sign)
    return [refused, effect] if status == UNKNOWN else [refused]


class Accesses:
    """The actions for the writes and reads of one log."""

    def __init__(self, log: Log, unexplained: Unexplained) -> None:
        """Index the writes: how often each data occurs, and what is below each deleted key."""
        self._log = log
        self._unexplained = unexplained
        self._change = cache(self._find_change)
        self._author = cache(self._author_guards)
        self._written = {
            moment: self._item_and_data(event)
            for moment in log.moments
            if isinstance(event := moment.line.event, Write)
        }
        self._counts = Counter(self._written.values())
        self._counts.update(pair for node in log.nodes for pair in log.initial_items(node))
        self._has_requests = any(m.line.event.traits.origin == "request" for m in log.other_lines)
        self._has_open_writes = any(moment.is_open for moment in self._written)
        self.open_since = dict[Var, None]()
        self._below = defaultdict[FoldedPath, dict[Item, None]](dict)
        deleted = {path for (path, name), data in self._counts if name is None and data is None}
        if deleted:
            for (path, name), _ in self._counts:
                keys = [path[: n + 1] for n in range(len(path))]
                for depth, top in enumerate(keys):
                    if top in deleted:
                        self._below[top] |= dict.fromkeys(
                            [(path, name), *((k, None) for k in keys[depth:])]
                        )

    @property
    def written_data(self) -> Iterable[tuple[Item, object]]:
        """Every pair of a value or key and its data, from the initial state or from a write."""
        return self._counts.keys()

    def path_of(self, event: Write) -> FoldedPath:
        """Return the key or container that a write changes."""
        if isinstance(event, events.CryptGenKey):
            return container_path(event.container)
        return key_path(event.key, event.view, self._log.start.platform)

    def _item_and_data(self, event: Write) -> tuple[Item, object]:
        path = self.path_of(event)
        if isinstance(event, events.RegSetValueEx):
            return (path, fold(event.name)), content_of(event.value)
        if isinstance(event, events.RegDeleteValue):
            return (path, fold(event.name)), None
        if isinstance(event, events.CryptGenKey):
            return (path, Folded("")), event.keys
        return (path, None), isinstance(event, events.RegCreateKeyEx) or None

    def _find_change(
        self, node: Folded, path: FoldedPath, kind: type, excuses: _Excuses = _NO_EXCUSES
    ) -> _Change:
        """Return the effects of a write on the checkpoints that cover its key.

        Each running resource that covers the key owes a capture. The result is cached, because a
        long log has many writes to a few keys.
        """
        log = self._log
        is_tree = kind is events.RegDeleteTree
        checkpoints = self._log.covering(path, or_below=is_tree)
        action = Action() if is_tree or kind is events.RegDeleteValue else created(log, node, path)
        action.clears(*(log.item(node, *item) for item in self._below[path]), when=is_tree)
        on_change = Action()
        deadlines = Action()
        for checkpoint in checkpoints:
            resource = checkpoint.resource
            watch = watched(log, checkpoint, node)
            is_in_use = [watch.is_restored, watch.is_on_owner]
            is_real_run = _is_past_start(resource) if resource in excuses.without_run else []
            action.includes(touched(log, checkpoint, node), when=is_real_run)
            if is_real_run:
                # A start without a run explains no write, but may capture that of another instance.
                for is_other_running in self._others(checkpoint, node, path):
                    action.includes(touched(log, checkpoint, node), when=is_other_running)
            is_due = [*is_in_use, owes_captures(log, resource), *is_real_run]
            is_due.append(resource.must_stop.is_not(TERMINATED))
            has_deadline = watch.is_monitored and resource not in excuses.before_crash
            deadlines.sets(checkpoint.due, when=[has_deadline, *is_due])
            is_severed = (
                is_tree and lies_under(path, checkpoint.path) and log.rules.severs_deleted_roots
            )
            action.sets(
                checkpoint.severed,
                when=[is_severed, *watch, log.item(node, checkpoint.path).is_set],
            )
            # The sources let a change undo a restore, but `Started` is taken at its word.
            is_early = [
                not (resource.confirming_resources or log.reading.captures_pending_changes),
                resource.state.is_(STARTING),
                *is_in_use,
            ]
            undone = None if log.reading.overwrites_pending_changes else MAY_RESTORE_AGAIN
            on_change.sets(checkpoint.restored, undone, when=is_early)
            # The save at the end of a stop includes even a change that needs no capture.
            is_saved = [log.rules.saves_at_offline, log.reading.captures_pending_changes]
            is_late = [*is_saved, resource.state.is_(STOPPING), *is_due]
            action.sets(checkpoint.due, AtMost(EVENTUALLY), when=is_late)
        return _Change(checkpoints, action.effects, on_change.effects, deadlines.effects)

    def write(
        self, moment: Moment, event: Write
    ) -> tuple[list[Action], Action | None, Action | None]:
        """Return the ways to take a write, its return if that matters, and its late effect.

        A write that is refused changes nothing, but it is a sign of life.

        Only a write that changes the data makes a capture due. `1 Started A N1`, `2 set N1 5`,
        `600 NodeCrash N1`, `601 Started A N2 1` violates, because the 5 was due long before the
        crash.
        """
        log = self._log
        node = moment.node
        (path, name), data = written = self._written[moment]
        change = self._change(node, path, type(event))
        target = log.item(node, path, name)
        sign = Action(event)
        effect = Action(event)
        returns = None
        deadline = self._deadline(EVENTUALLY if moment.is_open else moment.end)
        if log.is_timed and log.has_polls:
            excuses = self._excuses(moment, change.checkpoints, deadline)
            change = self._change(node, path, type(event), excuses)
            sign.includes(self._not_from_old_lifetime(node, path, excuses))
            sign.includes(self._before_late_failures(moment, change.checkpoints))
        for checkpoint in change.checkpoints:
            start = self._next_start(checkpoint.resource, moment, node)
            alive, alone, early = self._author(checkpoint, node, path, start)
            sign.guards += alive.guards + alone.guards
            effect.guards += early.guards
            if start.is_overtaken and moment.begin < moment.end:
                returns = (returns or Action()).includes(alone)
            sign.includes(has_stopped_in_time(log, moment, checkpoint.resource))
            if self._has_requests and checkpoint.resource.is_logging:
                has_left = (
                    checkpoint.resource.started_on.is_not(node),
                    *self._others(checkpoint, node, path),
                )
                sign.needs(
                    "request", ~checkpoint.resource.leave_by.is_below(moment.begin), *has_left
                )

        # Writing the same data again is not a change. Data that occurs only once is always one.
        is_unique = name is not None and data is not None and self._counts[written] == 1
        is_change = () if is_unique else (target.is_not(data),)
        due = AtMost(deadline)
        effect.effects = [Effect(target, data), *change.effects]
        effect.effects += [Effect(var, due, when + is_change) for var, _, when in change.deadlines]
        effect.effects += [
            Effect(var, new, when + is_change) for var, new, when in change.on_change
        ]
        if self._has_open_writes and not is_unique:
            effect.effects += _delay_begins(change, due)
        if moment.is_open:
            return [sign], None, self._leave_open(moment, change, sign, effect)
        effect.guards[:0] = sign.guards
        deleted = target if data is None else None
        return _ways_to_write(moment, sign, effect, deleted), returns, None

    def _before_late_failures(self, write: Moment, checkpoints: list[Checkpoint]) -> Action:
        action = Action()
        for group in dict.fromkeys(checkpoint.resource.group for checkpoint in checkpoints):
            signs = self._unexplained.next_signs(write, group)
            action.includes(is_after_write(self._log, write, group, signs))
        return action

    def _excuses(self, write: Moment, checkpoints: list[Checkpoint], deadline: float) -> _Excuses:
        without_run = set[Resource]()
        before_crash = set[Resource]()
        for resource in {checkpoint.resource for checkpoint in checkpoints}:
            if resource.is_logging:
                has_run = reaches_own_line(self._log, write, resource)
            else:
                has_run = not self._unexplained.stays_failed(write, resource)
            if not has_run:
                without_run.add(resource)
            if self._unexplained.may_crash_before(write, resource.group, deadline):
                before_crash.add(resource)
        return _Excuses(frozenset(without_run), frozenset(before_crash))

    def _not_from_old_lifetime(self, node: Folded, path: FoldedPath, excuses: _Excuses) -> Action:
        """Forbid a write during a start without `Started`, if the old lifetime could have made it.

        For example, `1 Started A N1`, `2 Started A N2`, a poll of Online on N1 and `4 set N1 5`
        show that A runs on two nodes, and not that it has died twice.
        """
        action = Action()
        for checkpoint in self._log.covering(path):
            resource = checkpoint.resource
            if resource.is_logging and resource in excuses.without_run:
                is_old = [resource.started_by.is_set, resource.died_on(node).is_set]
                is_old += checkpoint.listed.is_set, resource.group.owner.is_(node)
                others = self._others(checkpoint, node, path)
                action.needs("sign of life", *(~test for test in is_old), *others)
        return action

    def _deadline(self, end: float) -> float:
        log = self._log
        if not log.rules.delays_captures:
            return AT_ONCE
        return (
            OPTIONAL
            if log.reading.may_skip_capture
            else min(end + log.delay + log.skew, EVENTUALLY)
        )

    def _leave_open(self, moment: Moment, change: _Change, call: Action, effect: Action) -> Action:
        """Return the hidden step in which a write that never returned takes effect.

        `call` is extended to record the write as open. It stays open until the lifetimes that cover
        its key have ended or, if none was running, until its node crashes.

        So `1 Started A N1`, `2 set N1 5 unknown`, `3 read N1 1`, `4 read N1 5` conforms: the write
        took effect between the two reads.
        """
        of_node = Var(("open writes", moment.node), moment.first)
        of_node_since = self._since(of_node.table)
        begin = AtMost(moment.begin)
        call.sets(of_node)
        call.sets(of_node_since, begin)
        # If the clocks cannot order it with a crash, that crash is why it never returned.
        crash = self._log.next(moment, events.NodeCrash, moment.node)
        if crash and not precedes(moment, crash):
            call.needs("unknown", down(moment.node).is_unset)
        owners = [of_node]
        for resource in dict.fromkeys(
            r for checkpoint in change.checkpoints for r in checkpoint.resource.confirming_resources
        ):
            owners.append(Var(resource.open_writes, moment.first))
            is_running = [resource.state.is_(*RUNNING), resource.group.owner.is_(moment.node)]
            call.sets(owners[-1], when=is_running)
            call.clears(of_node, when=is_running)
            call.sets(self._since(resource.open_writes), begin, when=is_running)
            call.sets(of_node_since, of_node_since, when=is_running)
        late = Action(effect.event, subject=moment).needs("unknown", *(v.is_set for v in owners))
        return late.includes(effect).clears(*owners)

    def _since(self, table: Hashable) -> Var:
        """Return a time before which no write in a table of open writes began.

        No guard reads it. A search uses it to rule out all older writes with one test.
        """
        self.open_since[var := Var(table, "since")] = None
        return var

    def _next_start(self, resource: Resource, moment: Moment, node: Folded) -> _NextStart:
        """Relate a write or a read to the next `Started` line that would confirm a start.

        A write just before `Started` may belong to that start, and one that is hours earlier does
        not. If a call overlaps a `Started` line on another node, the start after that one counts.
        """
        log = self._log
        is_here = False
        is_near = False
        overlaps = False
        is_overtaken = False
        for confirming in resource.confirming_resources:
            first = start = log.next(moment, events.Started, confirming)
            if first and first.node != node and not precedes(moment, first):
                is_overtaken = True
                start = log.next(moment, events.Started, confirming, skip=1)
            if start and start.node == node:
                is_here = True
                overlaps = overlaps or not precedes(moment, start)
                is_near |= may_be_starting(log, moment, confirming, start) or any(
                    precedes(end, start) for end in logged_ends(log, moment, confirming, node)
                )
        return _NextStart(is_here, is_here and not is_near, overlaps, is_overtaken)

    def _others(self, checkpoint: Checkpoint, node: Folded, path: FoldedPath) -> list[list[Test]]:
        """Return the options for "another running instance covers the key on that node"."""
        others = (
            other for other in self._log.covering(path) if other.resource is not checkpoint.resource
        )
        return [[*_is_running(other.resource, node), other.restored.is_set] for other in others]

    def _author_guards(
        self, checkpoint: Checkpoint, node: Folded, path: FoldedPath, start: _NextStart
    ) -> tuple[Action, Action, Action]:
        """Return the guards on who can make a write, and on whether it can survive a start.

        Without them, an inferred death or an early start would explain any data. They are, in
        order:

        "Sign of life": a write shows that its lifetime has not died yet. So `1 Started A N1`,
        `2 set N1 5`, `600 set N1 6`, `601 Started A N2 1` violates.

        "Two lifetimes": the writer does not run beside its successor. So `1 Started A N1`,
        `2 Started A N2`, `3 set N1 5` violates.

        "Early write": a write before `Started` precedes the restore. So `1 set N1 5`,
        `2 Started A N1 5` violates.
        """
        resource = checkpoint.resource
        others = self._others(checkpoint, node, path)
        alive = Action()
        alone = Action()
        early = Action()
        here = resource.group.owner.is_(node)
        if not resource.group.is_logging:
            return alive, alone, early
        is_starting = [start.overlaps, resource.state.is_(STARTING, ONLINE), here]
        excuses = checkpoint.listed.is_unset, _is_running(resource, node), is_starting, *others
        alive.needs("sign of life", resource.unlogged_death_node.is_not(node), *excuses)
        for confirming in resource.confirming_resources:
            has_ended = confirming.died_on(node).is_(None, SHOWN_FOR_GROUP)
            is_alone = has_ended, confirming.started_on.is_(None, node)
            alone.needs("two lifetimes", *is_alone, *excuses)
        is_confirmed = resource.start_not_yet_logged.is_unset
        reasons: list[Option] = [start.overlaps, *([not start.is_far, *other] for other in others)]
        # After a death, a pending poll can be one that lags behind the old lifetime's `Started`.
        reasons.append([is_confirmed, start.is_here or resource.died_on(node).is_unset])
        is_over = [resource.state.is_not(STARTING), is_confirmed]
        early.needs("early write", is_over, checkpoint.restored.is_unset, ~here, *reasons)
        return alive, alone, early

    def read(self, moment: Moment, seen: Observation) -> Action:
        """Return the action that checks the keys, containers and stored copies of a line."""
        log = self._log
        reader = Action()
        data = Action()
        keys: list[tuple[Folded, FoldedPath]] = []
        for node, tree in seen.registry.items():
            data.includes(
                matches(self._log, fold(node), {key_path(k): tree[k] for k in tree}, seen)
            )
            keys += ((fold(node), key_path(key)) for key in tree)
        for node, containers in seen.containers.items():
            for container, label in containers.items():
                keys.append((fold(node), container_path(container)))
                data.includes(finds(log.item(*keys[-1], Folded("")).is_(label)))
        for name, copies in seen.stored.items():
            if resource := log.resource_in(seen, name):
                for root, copy in copies.items():
                    data.includes(self._copy_matches(resource, root, copy, seen))
        covered = {
            (checkpoint, node): path
            for node, path in keys
            for checkpoint in self._log.covering(path)
        }
        for (checkpoint, node), path in covered.items():
            if not isinstance(moment.line.event, events.RunEvent):
                reader.includes(self._reader(moment, checkpoint, node, path))
            elif log.resource_of(moment.line.event) not in checkpoint.resource.confirming_resources:
                reader.guards += self._reader(moment, checkpoint, node, path).guards
        return reader.includes(data)

    def _reader(
        self, moment: Moment, checkpoint: Checkpoint, node: Folded, path: FoldedPath
    ) -> Action:
        """Return the guards and effects that a read has besides the check of its data.

        Without these guards, hidden steps could explain almost any read:

        - `1 read N2 1`, `900 Started A N2`: the read cannot have seen the restore of that start,
          which comes only shortly before its `Started`.
        - `1 Started A N1`, `2 set N1 5`, a read by N1 at second 500, `501 Started A N2 1`: the read
          shows that A was still running, so it cannot have died before the 5 was captured.
        """
        resource = checkpoint.resource
        action = Action()
        start = self._next_start(resource, moment, node)
        here = resource.group.owner.is_(node)
        is_confirmed = resource.start_not_yet_logged.is_unset
        action.needs(
            "early read", not start.is_far, is_confirmed, checkpoint.restored.is_unset, ~here
        )
        if isinstance(moment.line.event, events.Observe) and moment.clock == node:
            is_new = (start.is_here and not start.is_far) or is_confirmed
            # The next lifetime can read before its `Started`, but only after its restore.
            excuses = checkpoint.listed.is_unset, [is_new, checkpoint.restored.is_set, here]
            others = self._others(checkpoint, node, path)
            action.needs(
                "sign of life", resource.unlogged_death_node.is_not(node), *excuses, *others
            )
        # A write that is slow to return has happened by now, so its delay has begun.
        is_due = [checkpoint.due.is_below(OPTIONAL), resource.state.is_(ONLINE), here]
        return action.sets(checkpoint.due, AtMost(self._deadline(moment.end)), when=is_due)

    def _copy_matches(
        self, resource: Resource, root: str, copy: ObservedTree | None, seen: Observation
    ) -> Action:
        named = [
            checkpoint
            for checkpoint in resource.checkpoints
            if fold(checkpoint.given) == fold(root)
        ]
        if copy is None:
            return finds([checkpoint.has_copy.is_unset for checkpoint in named])
        action = finds(*(checkpoint.has_copy.is_set for checkpoint in named))
        for checkpoint in named[:1]:
            # Its keys are spelled in the view in which the root was added.
            tree = {
                checkpoint.path + key_path(key)[len(key_path(root)) :]: copy[key] for key in copy
            }
            action.includes(matches(self._log, checkpoint, tree, seen))
        return action


def _delay_begins(change: _Change, due: AtMost) -> Iterator[Effect]:
    """Yield the effects that give a deadline to the changes which precede a write.

    A write that never returned has none, because it may take effect at any time. If a later write
    of the same data were no change either, neither would ever have to be captured.
    """
    online = {c.due: c.resource.state.is_(ONLINE) for c in change.checkpoints}
    for var, _, when in change.deadlines:
        yield Effect(var, due, (*when, var.is_below(OPTIONAL), online[var]))


def _is_past_start(resource: Resource) -> list[Test]:
    """Return the tests that a resource is neither starting nor online before its `Started`."""
    return [resource.state.is_not(STARTING), resource.started_by.is_unset]


def _is_running(resource: Resource, node: Folded) -> list[Test]:
    state = resource.state
    owner = resource.group.owner
    return [state.is_(ONLINE, STOPPING), owner.is_(node), resource.start_not_yet_logged.is_unset]
