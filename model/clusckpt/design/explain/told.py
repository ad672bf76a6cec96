"""What is told of a setting: by a person in words or options, by files, or by a trace.

Whatever is not told is None or empty. Each source fills in what it knows, and the others complete
it.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import TypeVar

from clusckpt.design.explain.timelines import Cause, Happening, Seen, Step, Timeline


class Then(StrEnum):
    """What happened between the change of a setting and the moment when it was wrong."""

    START = "start"
    FAILOVER = "failover"
    FAILBACK = "failback"
    NOTHING = "nothing"
    OTHER_SERVICE = "other-service"


@dataclass(frozen=True, slots=True)
class Names:
    r"""What things are called on the user's cluster; empty if it is not known.

    `setting` is what the user calls it. `key` is the registry key below HKEY_LOCAL_MACHINE that has
    it, and `value` its name there. `resource` has the key on its list, or one above it: `root`, as
    it is listed. `changed_on` is the node where the setting was changed, `other` another one.
    """

    setting: str = ""
    key: str = ""
    value: str = ""
    resource: str = ""
    root: str = ""
    group: str = ""
    changed_on: str = ""
    other: str = ""


@dataclass(frozen=True, slots=True)
class Told:
    """What somebody told, as far as it bears on the cause.

    `running`: the service was running when the setting was changed.
    `pending`: it was starting or stopping then.
    `then`: what happened after that, before the setting was wrong.
    `lost`: how the setting was found.
    `worked`: it was right for a time in between.
    `broken`: the service does not run with what is there.
    `left_behind`: how the setting is on the node that the service has left.
    `back_is_right`: when the service goes back to the first node, the setting is right again.
    `apart`: it is right on one node and wrong on another, and the service has not moved.
    `alternates`: to repair one node breaks the other.
    `listed`: its key, or one above it, is on the checkpoint list.
    `not_put_back`: an event tells of a restore that failed.
    `made_anew`: the key was deleted and made anew.
    `by_hand`: somebody changed something; the service itself does so only while it is running.
    `crashed`: the node failed soon after the change.
    `against_rules`: a trace shows that a published rule was broken.
    `points_to`: causes of which a circumstance is told, such as a backup that was restored.
    """

    text: str = ""
    names: Names = Names()
    running: bool | None = None
    then: Then | None = None
    lost: Seen | None = None
    worked: bool = False
    broken: bool = False
    left_behind: Seen | None = None
    back_is_right: bool | None = None
    apart: bool = False
    alternates: bool = False
    listed: bool | None = None
    not_put_back: bool | None = None
    made_anew: bool | None = None
    by_hand: bool | None = None
    crashed: bool | None = None
    against_rules: bool = False
    points_to: frozenset[Cause] = frozenset()
    pending: bool = False

    @property
    def is_startup_type(self) -> bool:
        """Whether it is about the startup type of a service, which the root key of it holds."""
        disabled = re.search(r"\bdisabled\b", self.text, re.IGNORECASE) is not None
        service = (
            re.search(r"\b(?:services?|start-?up|start)\b", self.text, re.IGNORECASE) is not None
        )
        return self.names.value.lower() == "start" or (self.broken and disabled and service)

    def timelines(self) -> Iterator[Timeline]:
        """Every timeline that it may have been; none if nothing is told of a loss."""
        if self.lost is None:
            return
        if self.alternates:
            yield self._alternating()
        elif self.apart:
            yield (Step(Happening.CHANGE, Seen.RIGHT, self.lost, self.running),)
        else:
            for then in (self.then,) if self.then else (Then.START, Then.FAILOVER):
                yield self._after(then, self.lost)

    def _alternating(self) -> Timeline:
        repaired = Step(Happening.CHANGE, Seen.RIGHT)
        moved = Step(Happening.MOVE, Seen.BROKEN)
        return repaired, moved, repaired, moved

    def _after(self, then: Then, lost: Seen) -> Timeline:
        right = Seen.RIGHT if self.worked else None
        changed = Step(Happening.CHANGE, right, running=self.running)
        match then:
            case Then.START if self.broken:
                # It was spoilt while the service ran, which nobody notices before the next start.
                spoilt = Step(Happening.SPOIL), Step(Happening.START, Seen.BROKEN)
                found = Seen.WRONG if lost is Seen.BROKEN else lost
                repaired = Step(Happening.CHANGE, running=self.running or False)
                return *spoilt, repaired, Step(Happening.START, found)
            case Then.START:
                return changed, Step(Happening.START, lost)
            case Then.FAILOVER | Then.FAILBACK:
                moved = changed, Step(Happening.MOVE, lost, self.left_behind)
                if self.back_is_right is None:
                    return moved
                back = Seen.RIGHT if self.back_is_right else lost
                return *moved, Step(Happening.MOVE, back)
            case Then.NOTHING:
                return changed, Step(Happening.WAIT, lost)
            case Then.OTHER_SERVICE:
                return changed, Step(Happening.GUEST, lost)


_Facts = TypeVar("_Facts", Told, Names)


def completed(first: _Facts, more: _Facts) -> _Facts:
    """What is told first, with what something else tells beyond that.

    >>> completed(Told(running=True), Told(running=False, listed=True)).running
    True
    """
    found = {name: getattr(first, name) for name in first.__dataclass_fields__}
    if isinstance(first, Told) and isinstance(more, Told):
        found["names"] = completed(first.names, more.names)
    return replace(more, **{name: one for name, one in found.items() if one or _is_no(first, name)})


def _is_no(facts: Told | Names, name: str) -> bool:
    """Whether somebody said no to something that need not be told."""
    return getattr(facts, name) is False and getattr(type(facts)(), name) is None
