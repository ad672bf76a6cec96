"""Read the lines of one group in order, and record the news of each poll; see `unexplained`.

The examples use the notation that the package's docstring explains.
"""

import math
from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from itertools import chain
from typing import Final, Literal, NamedTuple

from clusckpt_model.logs.cluster import (
    FAILED,
    OFFLINE,
    ONLINE,
    PARTLY_ONLINE,
    PENDING,
    STARTING,
    STOPPING,
    Group,
    Log,
    Poll,
    Resource,
)
from clusckpt_model.logs.evidence import is_seen_elsewhere, join_between, may_be_starting
from clusckpt_model.logs.moments import Moment, first_not_before, precedes
from clusckpt_model.logs.news import ABRUPT, ORDERLY, News
from clusckpt_model.logs.statuses import status_of
from clusckpt_model.names import Folded
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN

Inference = Literal["failure", "stop", "failover", "cut off"]
"""The kinds of inferred step. The last two are those of a group."""

_CARRIED_OUT: Final = frozenset({None, Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING})
_MAY_GO_ON: Final = frozenset({None, Status.ERROR_IO_PENDING})


class _UnnoticedCrash(NamedTuple):
    """A node that may have crashed from `earliest` on, although polls still showed its group."""

    node: Folded | None
    earliest: float
    shown_by: Moment


def _has_succeeded_before(request: Moment, poll: Moment) -> bool:
    return status_of(request.line) == Status.ERROR_SUCCESS and precedes(request, poll)


class GroupHistory:
    """What the lines so far lead one to expect of a group."""

    def __init__(self, log: Log, group: Group) -> None:
        """Expect the group on its first owner, with every member offline."""
        self._log = log
        self._group = group
        self.news: dict[Moment, News] = defaultdict(News)
        self.crashes: list[_UnnoticedCrash] = []
        self.evidence: dict[tuple[Inference, Resource | Group], list[Moment]] = defaultdict(list)
        self.without_change: list[Moment] = []
        self._polls: list[tuple[Moment, Poll]] = []
        # The owner by the last poll or move, or None if a line allows any.
        self._owner: Folded | None = log.first_owner(group)
        self._polled_owner = log.first_owner(group)
        self._crashed: set[Folded] = set()
        # The line that shows a failure, while no member runs. The group may then fail over.
        self._down_at: Moment | None = None
        self._restarted_after = -math.inf  # a restart shows that the owner was up at this time
        self._moves: list[Moment] = []  # those that the next poll of the owner may show
        self._successful_move: Moment | None = None
        self._owner_poll: Moment | None = None
        self._state_poll: Moment | None = None
        self._polls_without_owner: list[Moment] = []
        self._failures: dict[Resource, Moment] = {}
        # For each member, the lines that may have given it work since it was last seen Online.
        self._causes: dict[Resource, list[Moment]] = {member: [] for member in group.members}
        self._requests: list[Moment] = []  # starts and stops that no poll has shown to be over
        self._may_have_returned = False  # a line since the last poll of the owner can move it
        self._labels: dict[Resource, str] = {}  # what the last poll of each member has shown
        self._seen_online: set[Resource] = set()
        self._is_stopping = False  # polls show a stop that nobody requested
        self._has_arrived = False  # that stop has already led to a new owner
        self._last_poll_shows_stop = False

    def add_event(self, moment: Moment) -> None:
        """Learn from a request, a failure, a crash or a step of the service."""
        event = moment.line.event
        if isinstance(event, events.QuorumChange) and event.quorum != "lost":
            return  # Only the loss of the quorum stops anything.
        resource = self._log.resource_of(event)
        self._may_have_returned |= resource is None
        for member in self._affected(moment, resource):
            self._causes[member].append(moment)
        if isinstance(event, events.FailClusterResource | events.Died) and resource:
            self._failures[resource] = moment
            self._down_at = moment
            self._successful_move = None
        elif isinstance(event, events.NodeCrash):
            self._crashed.add(moment.node)
            self._failures.clear()
            self._successful_move = None
        elif isinstance(event, events.MoveClusterGroup):
            self._add_move(moment)
        elif type(event) is events.OnlineClusterResource and resource:
            self._add_start(moment, resource)
        elif type(event) is events.OfflineClusterResource:
            self._add_stop(moment)
        elif event.traits.starts != "none":
            self._failures.clear()
            if event.traits.can_change("owners", "quorum", "resources"):
                self._owner = None
                self._successful_move = None

    def _affected(self, moment: Moment, resource: Resource | None) -> Sequence[Resource]:
        """Return the members that an event can give work.

        A start leaves an online member alone. So do a join, and the crash of another node.
        """
        kind = type(moment.line.event)
        members = self._group.members
        if resource and kind is events.OfflineClusterResource:
            return resource, *resource.dependents
        if resource and kind is events.OnlineClusterResource:
            members = [resource, *resource.providers]
        elif not (kind is events.NodeJoin or self._is_crash_elsewhere(moment)):
            return members
        return [r for r in members if self._causes[r] or r not in self._seen_online]

    def _is_crash_elsewhere(self, moment: Moment) -> bool:
        """Return whether a node crashes while the last poll shows another as the owner."""
        is_crash = isinstance(moment.line.event, events.NodeCrash)
        is_known = self._owner_poll is not None and not self._polls_without_owner
        return is_crash and is_known and self._owner not in {None, moment.node, *self._crashed}

    def index_polls(self) -> None:
        """Fill `evidence` and `without_change`, once all lines were added."""
        group = self._group
        for moment, poll in self._polls:
            news = self.news.get(moment, News())
            for member in group.members:
                if poll.label_of(member) == FAILED or member in news.restarted:
                    self.evidence["failure", member].append(moment)
                if member in news.stopped:
                    self.evidence["stop", member].append(moment)
            if news.may_move:
                self.evidence["failover", group].append(moment)
                if news.change == ABRUPT:
                    self.evidence["cut off", group].append(moment)
            elif not news.may_follow_change:
                self.without_change.append(moment)

    def _add_move(self, move: Moment) -> None:
        status = status_of(move.line)
        if status != Status.ERROR_INVALID_STATE:
            self._moves.append(move)
        if status in _CARRIED_OUT:
            self._owner = move.node or None
        if status in _CARRIED_OUT or status == UNKNOWN:
            self._failures.clear()
            self._successful_move = move if status == Status.ERROR_SUCCESS else None

    def _add_stop(self, request: Moment) -> None:
        self._requests.append(request)
        if status_of(request.line) == Status.ERROR_SUCCESS:
            self._failures.clear()

    def _add_start(self, request: Moment, resource: Resource) -> None:
        self._requests.append(request)
        if status_of(request.line) not in {*_CARRIED_OUT, UNKNOWN}:
            return  # After an error, the resource has not come online.
        self._down_at = None
        for started in (resource, *resource.providers):
            self._failures.pop(started, None)
            if status_of(request.line) == Status.ERROR_SUCCESS:
                earlier = self._causes[started]
                self._causes[started] = [line for line in earlier if not precedes(line, request)]

    def add_poll(self, moment: Moment) -> None:
        """Compare a poll with what is expected, and then expect what it shows."""
        poll = Poll.of(moment.line.observed, self._group)
        if not any(poll):
            return
        self._polls.append((moment, poll))
        if poll.shows(FAILED):
            self._successful_move = None
        if poll.owner and poll.owner != self._polled_owner:
            self._failures.clear()
        if poll.label or poll.states:
            self._compare_states(moment, poll)
        if self._has_stayed(poll):
            for earlier in filter(None, (self._owner_poll, *self._polls_without_owner)):
                self.news[earlier].stays = True
        if poll.owner:
            self._compare_owner(moment, poll, poll.owner)
        else:
            self._polls_without_owner.append(moment)
        has_earlier_poll = len(self._polls) > 1
        if self.news[moment].may_move and has_earlier_poll and not poll.shows(FAILED):
            self.news[self._polls[-2][0]].stays = True  # The inferred failover covers that way.
        if poll.label or poll.states:
            self._expect_states(moment, poll)

    def _has_stayed(self, poll: Poll) -> bool:
        """Return whether a poll shows no sign of a move since the last poll of the owner."""
        if poll.owner != self._polled_owner or self._may_have_returned:
            return False
        offline = (member for member, label in poll.states.items() if label == OFFLINE)
        has_stopped = any(self._labels.get(member) != OFFLINE for member in offline)
        shows_stop = has_stopped or poll.shows(STOPPING, PENDING)
        return not (shows_stop or self._is_seen_elsewhere)

    @cached_property
    def _is_seen_elsewhere(self) -> bool:
        return is_seen_elsewhere(self._log, self._group)

    def _add_change(self, moment: Moment, change: str) -> bool:
        """Record a change, and return whether one can be inferred in this group."""
        if self._group.is_logging or not self._log.allows_failures:
            return False
        self.news[moment].change = change
        return True

    def _add_crash(self, node: Folded | None, last_poll: Moment | None, moment: Moment) -> None:
        if last_poll:
            earliest = last_poll.begin - self._log.detection_time - self._log.skew
            earliest = max(earliest, self._restarted_after)
            self.crashes.append(_UnnoticedCrash(node, earliest, moment))

    def _compare_owner(self, moment: Moment, poll: Poll, owner: Folded) -> None:
        """Record a failover if nothing explains a polled owner, and then expect that owner.

        In `2 poll G N1`, `3 poll G N2`, the second poll shows a failover. It does not if a move to
        N2, a crash of N1 or a failure of the whole group came between the two.
        """
        self._moves = [move for move in self._moves if self._may_show(move, moment)]
        is_requested = any(move.node in {"", owner} for move in self._moves)
        is_on_its_way = owner == self._polled_owner and self._may_be_leaving(moment)
        may_be_anywhere = self._owner is None or self._owner in self._crashed or self._down_at
        is_explained = owner == self._owner or is_requested or is_on_its_way or may_be_anywhere
        if move := self._contradicted_move(moment, owner):
            # A move without `done` may not be over yet, so the poll may contradict nothing.
            self.news[moment].contradicts_move = move.line.done is not None
        elif not is_explained:
            self._add_failover(moment)
        elif is_on_its_way and self._has_come_back(poll) and not self.news[moment].change:
            self.news[moment].may_move = self._add_change(moment, ORDERLY)
        if owner not in self._crashed:
            self._crashed.clear()
        if owner != self._polled_owner:
            self._moves = [move for move in self._moves if move.node not in {"", owner}]
            self._has_arrived = self._is_stopping
        self._owner = self._owner if is_on_its_way else owner
        self._polled_owner = owner
        self._owner_poll = moment
        self._polls_without_owner.clear()
        self._may_have_returned = False

    def _may_be_leaving(self, poll: Moment) -> bool:
        """Return whether a recent move may be in progress, so that a poll shows the old owner.

        That is so in `1 move G N2 997`, `2 poll G N1`, but not if the move has returned 0.
        """
        recent = (
            move
            for move in self._moves
            if self._last_poll_shows_stop or self._log.is_near(move, poll)
        )
        return any(not _has_succeeded_before(move, poll) for move in recent)

    def _has_come_back(self, poll: Poll) -> bool:
        """Return whether a group starts on the node that it was seen leaving, after a pending move.

        The move explains a stop there, but no start. So its start on the target has failed, and the
        group has come back: in order, because the stop of the move has saved its keys.
        """
        last = self._state_poll
        has_left = any(
            status_of(move.line) == Status.ERROR_IO_PENDING and move.node != poll.owner
            for move in self._moves
            if last and precedes(move, last)
        )
        return has_left and self._last_poll_shows_stop and poll.shows(STARTING)

    def _may_show(self, move: Moment, poll: Moment) -> bool:
        """Return whether a poll can be the first to show the result of a move."""
        last_poll = self._owner_poll
        if move.is_open or last_poll is None or not precedes(move, last_poll):
            return True
        is_slow = status_of(move.line) == Status.ERROR_IO_PENDING
        return is_slow and (self._last_poll_shows_stop or self._log.is_near(move, poll))

    def _add_failover(self, poll: Moment) -> None:
        is_explained = self._is_stopping and not self._has_arrived  # A stop begins one move.
        if not is_explained and self._add_change(poll, ABRUPT):
            news = self.news[poll]  # The failover explains the states of the members too.
            news.may_move = True
            news.restarted = set()
            news.stopped = set()
            for earlier in self._polls_without_owner:
                self.news[earlier].may_follow_change = True
            self._add_crash(self._owner, self._owner_poll, poll)
            for causes in self._causes.values():
                causes.append(poll)

    def _contradicted_move(self, moment: Moment, owner: Folded) -> Moment | None:
        """Return a move that has just returned 0, although a poll shows another node as the owner.

        It is not contradicted if a member fails soon or may still be starting, because the group
        may then have left the target again.
        """
        log = self._log
        move = self._successful_move
        if move is None or move.node in {"", owner}:
            return None
        if not (precedes(move, moment) and log.is_near(move, moment)):
            return None
        for member in self._group.members:
            if log.is_near(move, log.next(moment, FAILED, member)):
                return None
            start = log.next(move, events.Started, member)
            if start and may_be_starting(log, moment, member, start):
                return None
        return move

    def _compare_states(self, moment: Moment, poll: Poll) -> None:
        """Record the starts and stops that a poll shows, and that no earlier line can have caused.

        After `1 online A 0`, a poll of OnlinePending shows a failure and a restart, which saves
        nothing. A poll of OfflinePending shows a stop, which saves. Pending can be either, unless
        a join explains it by a failback.
        """
        restarted = set[Resource]()
        stopped = set[Resource]()
        join = join_between(self._log, self._state_poll, moment)
        for member in self._group.members:
            label = poll.label_of(member)
            if label == FAILED:
                if failure := self._known_failure(poll, member):
                    self.news[moment].still_failed[member] = failure
            elif label not in {None, ONLINE} and not self._has_cause(moment, member, label):
                if label == STARTING or (label == PENDING and join is None):
                    restarted.add(member)
                if label != STARTING and (
                    label == PENDING or self._is_new_stop(moment, member, label)
                ):
                    stopped.add(member)
        if restarted or stopped:
            self._add_unrequested_change(moment, poll, restarted, stopped, join)

    def _known_failure(self, poll: Poll, member: Resource) -> Moment | None:
        """Return the earlier line that explains why a poll shows a member as failed, if any."""
        failure = self._failures.get(member)
        if member in poll.states:
            return failure
        # The label of the group can be about any member.
        return failure or next(iter(self._failures.values()), None)

    def _add_unrequested_change(
        self,
        moment: Moment,
        poll: Poll,
        restarted: set[Resource],
        stopped: set[Resource],
        join: Moment | None,
    ) -> None:
        """Record restarts and stops as one change, which is abrupt if it may have saved nothing."""
        # Without an owner, a group that is suddenly Offline may also have lost its node.
        is_gone = poll.owner is None and not poll.shows(ONLINE, PARTLY_ONLINE, STOPPING)
        # A start after a polled stop is the rest of that orderly restart or move.
        is_abrupt = bool(restarted or is_gone) and not self._is_stopping
        if not self._add_change(moment, ABRUPT if is_abrupt else ORDERLY):
            return
        news = self.news[moment]
        news.restarted = restarted if is_abrupt else set()
        news.stopped = stopped
        news.join = None if is_abrupt or self._is_stopping else join
        # A stop can be the beginning of a move. The later polls of that move are no news.
        may_have_left = bool(stopped) or poll.owner is None
        news.may_move = may_have_left and not self._is_stopping
        if is_abrupt and poll.owner is None:  # With an owner, `_compare_owner` decides that.
            self._add_crash(None, self._state_poll, moment)

    def _is_working_on_request(self, poll: Moment) -> bool:
        """Return whether a start or a stop may still be in progress at a poll."""
        return any(
            status_of(request.line) in _MAY_GO_ON or not precedes(request, poll)
            for request in self._requests
        )

    def _has_cause(self, poll: Moment, member: Resource, label: str | None) -> bool:
        """Return whether a line may be why a member is in a state other than Online."""
        if label == PENDING and self._is_working_on_request(poll):
            return True  # The label of the group is about the member of that request.
        causes = self._causes[member]
        if not (causes or member in self._seen_online):
            return True  # Nothing has started it.
        return any(self._may_lead_to(cause, poll, member, label) for cause in reversed(causes))

    def _may_lead_to(
        self, cause: Moment, poll: Moment, member: Resource, label: str | None
    ) -> bool:
        kind = type(cause.line.event)
        is_over = _has_succeeded_before(cause, poll)
        if kind is events.OnlineClusterResource:
            # Once its start has begun, a member is Offline only to wait for a provider.
            has_begun = status_of(cause.line) in _CARRIED_OUT and precedes(cause, poll)
            if label == OFFLINE and has_begun and not member.providers:
                return False
            return label != STOPPING and not is_over
        if kind is events.MoveClusterGroup and is_over and label == STOPPING:
            # Unless it was seen online since, this is the stop of that move, which should be over.
            last = self._state_poll if self._labels.get(member) == ONLINE else None
            return last is None or precedes(last, cause)
        if kind in {events.NodeCrash, events.NodeJoin}:
            return label != STOPPING  # These events start a member, but cause no orderly stop.
        return True

    def _is_new_stop(self, poll: Moment, member: Resource, label: str | None) -> bool:
        """Return whether a poll shows a stop that is a part of a restart, or is still going on.

        A resource that stays offline without a request is a violation.

        So `1 online A 0`, `2 poll A Offline`, `3 poll A Online` conforms, and `1 online A 0`,
        `2 poll A Offline`, `900 poll A Offline` violates.
        """
        log = self._log
        if label != STOPPING and self._labels.get(member) == label:
            return False
        offline = self._offline_at_rest(poll, member, label)
        if offline is None:
            return True
        restarts = (log.next(poll, state, member) for state in (STARTING, ONLINE, FAILED))
        if any(precedes(line, offline) for line in filter(None, restarts)):
            return True  # That poll of Offline is about a later stop.
        again = log.next(offline, OFFLINE, member)
        request = log.next(poll, events.OnlineClusterResource, self._group)
        running = (log.next(offline, state, member) for state in (STARTING, ONLINE, FAILED))
        for line in filter(None, running):
            is_unrequested = request is None or precedes(line, request)
            is_soon = again is None or precedes(line, again) or log.is_near(offline, line)
            if is_unrequested and is_soon:
                return True
        return False

    def _offline_at_rest(self, poll: Moment, member: Resource, label: str | None) -> Moment | None:
        """Return the first poll, from one on, with a member offline and no other one pending."""
        polls = self._log.lines(OFFLINE, member)
        later = (polls[index] for index in range(first_not_before(polls, poll), len(polls)))
        candidates = later if label == STOPPING else chain([poll], later)
        for offline in candidates:
            if not Poll.of(offline.line.observed, self._group).shows(STARTING, STOPPING):
                return offline
        return None

    def _expect_states(self, moment: Moment, poll: Poll) -> None:
        """Update what the next poll is compared with."""
        is_at_rest = not poll.shows(STARTING, STOPPING, PENDING)
        polled = ((member, poll.label_of(member)) for member in self._group.members)
        labels = {member: label for member, label in polled if label}
        if is_at_rest:
            self._requests = [line for line in self._requests if not precedes(line, moment)]
        self._update_causes(moment, labels, is_at_rest=is_at_rest)
        for member, label in labels.items():
            if label == FAILED:
                self._failures[member] = moment
            else:
                self._failures.pop(member, None)
        self._labels |= labels
        self._expect_failover(moment, poll)
        offline = (member for member, label in labels.items() if label == OFFLINE)
        # A stop lasts while a member is pending, or is Offline with no line to explain that.
        # Until it ends, a start belongs to the same restart or move.
        is_stop_over = is_at_rest and all(self._has_cause(moment, r, OFFLINE) for r in offline)
        begins_stop = self.news[moment].change == ORDERLY
        self._is_stopping = begins_stop or (self._is_stopping and not is_stop_over)
        self._has_arrived &= self._is_stopping
        self._last_poll_shows_stop = poll.shows(STOPPING, PENDING)
        self._state_poll = moment

    def _update_causes(
        self, poll: Moment, labels: dict[Resource, str], *, is_at_rest: bool
    ) -> None:
        """Update the lines that may explain the next change of each member's state.

        A member that is Online while the group is at rest has used up its causes. So after
        `1 online A`, `2 poll A Online`, a poll of OnlinePending is news. A new failure is itself a
        cause for every member, because the cluster may restart or move them all.
        """
        news = self.news[poll]
        failed = {member for member, label in labels.items() if label == FAILED}
        is_new_failure = not failed.issubset(news.still_failed)
        for member, causes in self._causes.items():
            is_online = labels.get(member) == ONLINE
            if is_online and is_at_rest and not is_new_failure:
                self._seen_online.add(member)
                causes[:] = [c for c in causes if c is not poll and not precedes(c, poll)]
            elif is_new_failure or (news.change == ABRUPT and not is_online):
                causes.append(poll)

    def _expect_failover(self, moment: Moment, poll: Poll) -> None:
        """Record whether a failure would explain a new owner at the next poll.

        It does until a poll shows a restart. If the group moves after that, something else has
        gone wrong, but not before the first failure: a node that has crashed restarts nothing.
        """
        is_alone = len(self._group.members) == 1  # Otherwise a label may be about any member.
        is_running = poll.shows(ONLINE, PARTLY_ONLINE)
        is_starting = poll.shows(STARTING) or (is_alone and poll.shows(PENDING))
        if poll.shows(FAILED):
            is_down = (is_alone or bool(poll.states)) and not is_running
            self._down_at = moment if is_down else None
        elif self._down_at and (is_running or is_starting):
            if not self._failures:
                self._restarted_after = self._down_at.begin - self._log.skew
            if is_running or not self._failures:
                self._down_at = None
