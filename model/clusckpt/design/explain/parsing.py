"""What a person tells in a few sentences, as facts; whatever is not said stays open.

The last thing that is wrong is what the person asks about. What brought it about stands in the same
sentence ("after the failover the old ones are back"), or in one before.
"""

import re

from clusckpt.design.explain.phrases import (
    Mark,
    is_about_service,
    is_about_setting,
    marks_in,
    only_looked,
    plainly,
    pointed_to,
    tells_nodes_apart,
)
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Then, Told
from clusckpt.design.explain.vocabulary import Sign

_LOST = {Sign.WRONG: Seen.WRONG, Sign.MISSING: Seen.MISSING, Sign.FAILS: Seen.BROKEN}
"""What a sign says of the setting; the first one that is there counts most."""

_HAPPENED = {
    Sign.START: Then.START,
    Sign.MOVE: Then.FAILOVER,
    Sign.BACK: Then.FAILBACK,
    Sign.UNMOVED: Then.NOTHING,
    Sign.REBOOT: None,
}
_ABOUT_SETTINGS = {Sign.CHANGE, Sign.MOVE, Sign.BACK, Sign.UNMOVED, Sign.ALTERNATES}
"""A service that does not work can have any cause, unless one of these is told as well."""

_RESTORING = {Sign.START, Sign.MOVE, Sign.BACK}
"""What puts a saved copy back."""

_FELT_HERE = {Then.NOTHING, Then.OTHER_SERVICE}
"""What changes a setting on a node without the service going anywhere."""

_NOT_CARRIED = {Cause.RESOURCE_ANEW, Cause.COPY_LOST}
"""With these a start that fails is no sign of a bad saved copy: there is none."""

_SENTENCE = re.compile(r"[.;!?\n]+(?: |$)")
_STARTED = re.compile(r"start|online|boot|launch|come up|run")
_MADE_ANEW = re.compile(
    r"new-item|delet\w+ .{0,30}(?:creat|made|mak)\w+ .{0,20}(?:new|again)|recreat|"
    r"event(?: id)? 1080"
)
_FAILED_RESTORE = re.compile(
    r"(?:event|error|warning|\bid|log)\w*\b.{0,20}\b(?:1024|1121)\b|"
    r"(?:checkpoint|key|registry).{0,80}could not be restored"
)
_RETURNS = re.compile(
    r"(?:gone|missing|vanish|disappear).{0,80}(?:comes? back|returns?|reappears?|there again) "
    r"(?:when|after|on|once|if)\b.{0,20}back|"
    r"(?:gone|missing|vanish|disappear).{0,80}fail\w* ?back.{0,20}(?:is|are) (?:there|back)"
)
_LISTED = re.compile(
    r"\b(?:is|are) (?:still )?(not |never |no longer )?(?:still |already )?"
    r"(?:(?:in|on) (?:the|its) "
    r"(?:checkpoint|(?:registry )?replication) (?:list|tab)|checkpointed)\b(?![^.]*\?)"
)
_NO_LIST = re.compile(
    r"(?:get-clustercheckpoint|checkpoint list) (?!not )(?:\w+ )?(?:nothing|empty)|"
    r"has no checkpoint"
)
_UNSURE = re.compile(r"\b(?:if|whether|maybe|perhaps|think|guess|sure|assume)\b[^.,;!?]*")
_UNTOUCHED = re.compile(r"(?:nobody|no ?one|nothing)(?: \w+)? (?:touch|chang|edit)\w*")
_AT_ONCE = re.compile(r"(?:seconds?|moments?|right|immediately|just|shortly) (?:after|later)")
_CRASH = re.compile(r"crash|blue.?screen|power|died|pulled")
_GUEST = re.compile(
    r"\b(?:both|two|they)\b[^.]{0,50}\b(?:the same (?:node|server|host)|share a node|together)|"
    r"\b(?:two|both|several)(?: \w+){0,2} (?:instances|services|roles)\b[^.]{0,50}"
    r"\b(?:the same|share)\b(?! (?:problem|error|cluster))|"
    r"(?:second|other) one (?:moved in|joined|c[ao]me?s? (?:over|in|to))|"
    r"(?:other|second|another) (?:instance|service|application|role|group)\b.{0,60}"
    r"(?:fail\w* ?-?over|mov\w+|c[ao]me?s?|land\w*|start\w*|same node)|"
    r"(?:instance|service|role) \w+\b.{0,40}(?:fail\w* ?-?over|mov\w+|c[ao]me?s?)\b.{0,60}"
    r"\b(?:instance|service|role) \w+"
)


def told_by(text: str) -> Told:
    """Read what somebody writes of a setting.

    >>> told_by("After the failover the old port was back.").then.value
    'failover'
    """
    return _Story(text).told()


class _Story:
    """One text with its marks."""

    def __init__(self, text: str) -> None:
        self.text, self.plain = text, plainly(text)
        self.marks = marks_in(self.plain)
        self.signs = {one.sign for one in self.marks}
        self.points_to = pointed_to(self.plain)
        self.crashed = self.has(_CRASH) and self.has(_AT_ONCE)
        if self.listed() and "script" in self.plain.split():
            self.points_to |= {Cause.MADE_ANEW, Cause.NOT_PUT_BACK, Cause.CHANGED_WHILE_STOPPED}
        # With these, whoever names the other node does not say that the first one is still right.
        names_two_nodes = self.crashed or self.points_to & {
            Cause.CHANGED_ELSEWHERE,
            Cause.MADE_ANEW,
        }
        self.apart = tells_nodes_apart(self.plain) and not names_two_nodes
        self.is_not_carried = bool(self.points_to & _NOT_CARRIED or self.has(_FAILED_RESTORE))
        self.losses = self.of(*_LOST)

    def of(self, *signs: Sign) -> list[Mark]:
        """The marks with one of these signs, in order."""
        return [one for one in self.marks if one.sign in signs]

    def has(self, pattern: re.Pattern[str]) -> bool | None:
        """True if a pattern is in the text; what is not said stays open."""
        return pattern.search(self.plain) is not None or None

    def told(self) -> Told:
        """What the text says, if it is about a setting at all."""
        lost = self.lost()
        if lost is None:
            return Told(self.text)
        then = self.then()
        is_logged = then is Then.NOTHING and self.has(_MADE_ANEW)  # the event is what repeats
        if is_logged or (then is Then.START and self.is_not_carried):
            then = None
        broken = Sign.FAILS in self.signs
        felt = lost is Seen.BROKEN or not only_looked(self.plain)
        if self.apart and felt and then not in _FELT_HERE:
            then = Then.FAILOVER  # it runs on one node at a time, so it has been on both
        moved = then in {Then.FAILOVER, Then.FAILBACK} or bool(self.signs & {Sign.MOVE, Sign.BACK})
        return Told(
            self.text,
            running=self.running(),
            then=then,
            lost=lost,
            worked=self.worked(),
            broken=broken and then is Then.START,
            back_is_right=self.back_is_right() if moved else None,
            apart=self.apart and not moved and then not in _FELT_HERE,
            alternates=Sign.ALTERNATES in self.signs or self.breaks_after_repair(),
            not_put_back=self.has(_FAILED_RESTORE),
            by_hand=False if self.has(_UNTOUCHED) else None,
            crashed=self.crashed,
            listed=self.listed(),
            made_anew=None if Cause.RESOURCE_ANEW in self.points_to else self.has(_MADE_ANEW),
            points_to=self.points_to,
        )

    def listed(self) -> bool | None:
        """Whether the key is said to be on the checkpoint list."""
        stated = _UNSURE.sub("", self.plain)
        if _NO_LIST.search(stated):
            return False
        found = _LISTED.search(stated)
        return None if found is None else not found[1]

    def lost(self) -> Seen | None:
        """How the setting was found; None if nothing points to a setting.

        Whoever speaks of a setting and calls for help has found it wrong, in whatever words.
        """
        about_setting = is_about_setting(self.plain)
        if not about_setting and not is_about_service(self.plain):
            return None
        found = next((seen for sign, seen in _LOST.items() if sign in self.signs), None)
        if Sign.ALTERNATES in self.signs or self.has(_FAILED_RESTORE):
            return found or Seen.BROKEN
        if found is None:
            was_otherwise = self.signs & {Sign.CHANGE, Sign.RIGHT} and self.signs & _RESTORING
            is_told = about_setting or self.apart or was_otherwise or self.has(_GUEST)
            return Seen.WRONG if is_told else None
        told = self.apart or self.is_not_carried or self.signs & _ABOUT_SETTINGS
        return None if found is Seen.BROKEN and not told else found

    def then(self) -> Then | None:
        """What happened right before something was wrong: in the same sentence, or before it."""
        if self.has(_GUEST):
            return Then.OTHER_SERVICE
        happened = self.of(*_HAPPENED)
        for loss in reversed(self.losses):
            start, end = self.sentence(loss)
            if same := [one for one in happened if start <= one.start < end]:
                return _HAPPENED[self.begun(min(same, key=lambda one: _distance(one, loss))).sign]
        if happened:
            return _HAPPENED[self.begun(happened[-1]).sign]
        tried = any(_STARTED.search(self.plain, one.start, one.end) for one in self.of(Sign.FAILS))
        return Then.START if tried or self.running() is False else None

    def begun(self, happening: Mark) -> Mark:
        """With what a happening began: a service that went to another node is started there."""
        start, _ = self.sentence(happening)
        before = [one for one in self.marks if start <= one.start < happening.start]
        last = [one for one in before if one.sign in {Sign.MOVE, Sign.CHANGE}][-1:]
        moved = happening.sign is Sign.START and [one.sign for one in last] == [Sign.MOVE]
        return last[0] if moved else happening

    def sentence(self, mark: Mark) -> tuple[int, int]:
        """Where the sentence with a mark begins and ends."""
        ends = [one.end() for one in _SENTENCE.finditer(self.plain)]
        start = max((end for end in ends if end <= mark.start), default=0)
        return start, min((end for end in ends if end >= mark.end), default=len(self.plain))

    def running(self) -> bool | None:
        """Whether the service was running at the last change before something was wrong."""
        if Cause.STARTED_OUTSIDE in self.points_to:
            return None  # it ran, perhaps, but the cluster had it as stopped
        last = self.losses[-1].start if self.losses else len(self.plain)
        changes = [one for one in self.of(Sign.CHANGE) if one.start < last]
        if not changes:
            return None
        for one in reversed([mark for mark in self.marks if mark.start < changes[-1].start]):
            if one.sign in {Sign.FAILS, Sign.STOPPED}:
                return False
            if one.sign in {Sign.RIGHT, Sign.RUNNING}:
                return True
        told = self.of(Sign.RUNNING, Sign.STOPPED)
        return told[0].sign is Sign.RUNNING if told else None

    def worked(self) -> bool:
        """Whether all was well after a change, and before something was wrong."""
        signs = iter(self.marks)
        changed = any(one.sign is Sign.CHANGE for one in signs)
        right = changed and any(one.sign is Sign.RIGHT for one in signs)
        return right and any(one.sign in _LOST for one in signs)

    def back_is_right(self) -> bool | None:
        """Whether all is well on the node from which the service went away."""
        signs = iter(self.marks)
        back = any(one.sign is Sign.BACK for one in signs)
        right = back and any(one.sign is Sign.RIGHT for one in signs)
        return right or self.apart or self.has(_RETURNS)

    def breaks_after_repair(self) -> bool:
        """Whether a node was repaired, the service went back, and the first node was broken."""
        if Cause.BOUND in self.points_to and re.search(r"\bagain\b", self.plain):
            return True
        signs = iter([one.sign for one in self.marks])
        return all(wanted in signs for wanted in (Sign.CHANGE, Sign.BACK, Sign.FAILS))


def _distance(one: Mark, other: Mark) -> int:
    return max(one.start - other.end, other.start - one.end)
