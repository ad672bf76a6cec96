"""State diagrams of the lifecycle of a resource and of its checkpoints.

The arrows are defined here; the SVG template only positions them and can neither add nor omit one.
A test compares them with the steps that the actions allow. The loss of a stored copy is not drawn,
because it can happen in every state.
"""

import re
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from clusckpt_spec.prose.markdown import render_template
from clusckpt_spec.readings import (
    KB174070,
    MS_CMRP,
    MSCS_PAGE,
    MSCS_READINGS,
    WINDOWS_OBSERVED,
    Reading,
)


class Effect(StrEnum):
    """The effect of an arrow on the stored copy."""

    CAPTURED = "captured"
    """The owner's tree replaces the stored copy."""
    RESTORED = "restored"
    """The stored copy replaces the owner's tree."""
    DROPPED = "dropped"
    """The stored copy is deleted."""
    AS_BACKED_UP = "as backed up"
    """The stored copy is reset from the backup."""
    NONE = ""
    """The stored copy stays as it is."""


@dataclass(frozen=True, slots=True)
class Box:
    """A group of states. An arrow from the box can start in any of them."""

    name: str
    states: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Arrow:
    """Actions that lead from any of the source states to the target state.

    `only` lists the readings that have the arrow, unless all readings of its diagram have it.
    """

    name: str
    actions: tuple[str, ...]
    sources: tuple[str, ...]
    target: str
    note: str = ""
    effect: Effect = Effect.NONE
    only: tuple[str, ...] = ()

    @property
    def label(self) -> tuple[tuple[str, str], ...]:
        """The lines of the arrow's label, each with its style."""
        listed = re.split(r"(?<=,) (?=remove|restore|store_snapshot)", ", ".join(self.actions))
        lines = [("action", text) for text in listed]
        lines += [("quiet", text) for text in (self.note, ", ".join(self.only)) if text]
        if self.effect:
            lines.append((kind(self.effect), str(self.effect)))
        return tuple(lines)

    @property
    def description(self) -> str:
        """A text alternative for the arrow, for screen readers."""
        effect = f": {self.effect}" if self.effect else ""
        under = f", under {', '.join(self.only)}" if self.only else ""
        path = f"from {', '.join(self.sources)} to {self.target}"
        return f"{', '.join(self.actions)}, {path}{under}{effect}"

    def under(self, reading: Reading) -> bool:
        """Return whether a reading has the arrow."""
        return not self.only or reading.name in self.only


@dataclass(frozen=True, slots=True)
class Lane:
    """One diagram: of a resource, or of a checkpoint under some readings."""

    name: str
    title: str
    readings: tuple[Reading, ...]
    states: tuple[str, ...]
    boxes: tuple[Box, ...]
    arrows: tuple[Arrow, ...]


def kind(effect: Effect) -> str:
    """Return the style name of an effect."""
    return effect.replace(" ", "-")


OFFLINE = "offline"
PENDING = "online pending"
ONLINE = "online"
STOPPING = "offline pending"
FAILED = "failed"
DELETED = "deleted"
_REST: Final = Box("stopped", (OFFLINE, FAILED))
_RUNNING: Final = Box("running", (PENDING, ONLINE, STOPPING))
_EXISTING: Final = (OFFLINE, PENDING, ONLINE, STOPPING, FAILED)
_OBSERVED: Final = (WINDOWS_OBSERVED.name,)
_FATAL: Final = (MSCS_PAGE.name, KB174070.name, MS_CMRP.name)
_SAVED_AT_ONCE: Final = "under kb174070: captured"

RESOURCE: Final = Lane(
    name="resource",
    title="A resource",
    readings=MSCS_READINGS,
    states=(OFFLINE, PENDING, ONLINE, STOPPING, FAILED, DELETED),
    boxes=(_REST, _RUNNING),
    arrows=(
        Arrow("begin", ("begin_online",), _REST.states, PENDING),
        Arrow("restore", ("restore",), (PENDING,), PENDING, "one root at a time", Effect.RESTORED),
        Arrow("survive", ("fail_restore",), (PENDING,), PENDING, "not fatal", only=_OBSERVED),
        Arrow("complete", ("complete_online",), (PENDING,), ONLINE, "once all are restored"),
        Arrow("stop", ("begin_offline",), (ONLINE,), STOPPING, _SAVED_AT_ONCE),
        Arrow(
            "save",
            ("save",),
            (STOPPING,),
            STOPPING,
            "one root at a time",
            Effect.CAPTURED,
            only=_OBSERVED,
        ),
        Arrow("finish", ("complete_offline", "terminate"), (STOPPING,), OFFLINE),
        Arrow("fail", ("fail",), _RUNNING.states, FAILED, "nothing is captured"),
        Arrow("clear", ("terminate",), (FAILED,), OFFLINE),
        Arrow("cannot-restore", ("fail_restore",), (PENDING,), FAILED, only=_FATAL),
        Arrow("miss", ("miss_copy",), (PENDING,), FAILED, only=(MS_CMRP.name,)),
        Arrow("crash", ("crash",), _RUNNING.states, OFFLINE, "nothing is captured"),
        Arrow("delete", ("delete",), _REST.states, DELETED, effect=Effect.DROPPED),
        Arrow("create", ("create",), (DELETED,), OFFLINE, "no checkpoints"),
        Arrow(
            "database",
            ("restore_database",),
            (*_EXISTING, DELETED),
            OFFLINE,
            "in the backup",
            Effect.AS_BACKED_UP,
        ),
        Arrow(
            "database-without",
            ("restore_database",),
            _EXISTING,
            DELETED,
            "not in the backup",
            Effect.DROPPED,
        ),
    ),
)
"""The states of a resource."""

UNLISTED = "not listed"
STORED = "stored"
RESTORED = "restored"
FOLLOWED = "monitored"
CHANGED = "changed"
_CHANGES: Final = ("write", "delete_tree", "restore")
_TO_DATABASE: Final = (
    ("database", STORED, "listed in the backup", Effect.AS_BACKED_UP),
    ("database-unlisted", UNLISTED, "not listed in the backup", Effect.DROPPED),
)


def _common_arrows(states: tuple[str, ...]) -> tuple[Arrow, ...]:
    """Return the arrows that both checkpoint diagrams share."""
    listed = states[1:]
    return (
        Arrow("add", ("add_checkpoint",), (UNLISTED,), STORED, "if stopped", Effect.CAPTURED),
        Arrow(
            "add-online", ("add_checkpoint",), (UNLISTED,), FOLLOWED, "if online", Effect.CAPTURED
        ),
        Arrow("remove", ("remove_checkpoint",), listed, UNLISTED, effect=Effect.DROPPED),
        Arrow("delete", ("delete",), (STORED,), UNLISTED, effect=Effect.DROPPED),
        Arrow("restore", ("restore",), (STORED,), RESTORED, effect=Effect.RESTORED),
        Arrow("complete", ("complete_online",), (RESTORED,), FOLLOWED),
        *(
            Arrow(name, ("restore_database",), states, target, note, effect)
            for name, target, note, effect in _TO_DATABASE
        ),
    )


_AT_ONCE: Final = (UNLISTED, STORED, RESTORED, FOLLOWED)

AT_ONCE: Final = Lane(
    name="at-once",
    title="A checkpoint with immediate capture (mscs-page, kb174070)",
    readings=(MSCS_PAGE, KB174070),
    states=_AT_ONCE,
    boxes=(
        Box("listed, with a stored copy", (STORED, RESTORED, FOLLOWED)),
        Box("restored on the owner", (RESTORED, FOLLOWED)),
    ),
    arrows=(
        *_common_arrows(_AT_ONCE),
        Arrow("undo", _CHANGES, (RESTORED,), STORED, "for another resource"),
        Arrow("stop", ("begin_offline",), (FOLLOWED,), STORED, only=(MSCS_PAGE.name,)),
        Arrow(
            "save",
            ("begin_offline",),
            (FOLLOWED,),
            STORED,
            effect=Effect.CAPTURED,
            only=(KB174070.name,),
        ),
        Arrow("fail", ("fail", "crash"), (RESTORED, FOLLOWED), STORED),
        Arrow(
            "cannot-restore",
            ("fail_restore", "remove_checkpoint"),
            (RESTORED,),
            STORED,
            "of another root",
        ),
        Arrow("follow", _CHANGES, (FOLLOWED,), FOLLOWED, "for another resource", Effect.CAPTURED),
    ),
)
"""A checkpoint with immediate capture, which is monitored once its resource is online."""

_LATER: Final = (*_AT_ONCE, CHANGED)
_ACTIVE: Final = (RESTORED, FOLLOWED, CHANGED)

LATER: Final = Lane(
    name="later",
    title="A checkpoint with delayed capture (ms-cmrp, windows-observed)",
    readings=(MS_CMRP, WINDOWS_OBSERVED),
    states=_LATER,
    boxes=(
        Box("listed, with a stored copy", _LATER[1:]),
        Box("on the owner", _ACTIVE),
        Box("tracked", (FOLLOWED, CHANGED)),
    ),
    arrows=(
        *_common_arrows(_LATER),
        Arrow("survive", ("fail_restore",), (STORED,), RESTORED, "tree unchanged", only=_OBSERVED),
        Arrow("change-pending", _CHANGES, (RESTORED,), CHANGED, "for another resource"),
        Arrow("again", ("restore",), (CHANGED,), RESTORED, effect=Effect.RESTORED),
        Arrow(
            "capture-pending",
            ("capture", "store_snapshot"),
            (CHANGED,),
            RESTORED,
            effect=Effect.CAPTURED,
        ),
        Arrow("change", _CHANGES, (FOLLOWED,), CHANGED, "for another resource"),
        Arrow(
            "capture", ("capture", "store_snapshot"), (CHANGED,), FOLLOWED, effect=Effect.CAPTURED
        ),
        Arrow("save", ("save",), (CHANGED,), FOLLOWED, "", Effect.CAPTURED, _OBSERVED),
        Arrow("stop", ("complete_offline", "terminate"), (FOLLOWED, CHANGED), STORED),
        Arrow("fail", ("fail", "crash"), _ACTIVE, STORED, "pending changes lost"),
        Arrow(
            "cannot-restore",
            ("fail_restore", "miss_copy"),
            (RESTORED, CHANGED),
            STORED,
            "while coming online",
            only=(MS_CMRP.name,),
        ),
    ),
)
"""A checkpoint with delayed capture, monitored while its resource is online or offline pending."""

LANES: Final = (RESOURCE, AT_ONCE, LATER)
"""The diagrams, from top to bottom."""

_MEANINGS: Final = frozendict(
    {
        Effect.CAPTURED: "the owner's tree replaces the stored copy",
        Effect.RESTORED: "the stored copy replaces the owner's tree",
        Effect.DROPPED: "the stored copy is deleted",
        Effect.AS_BACKED_UP: "the stored copy is reset from the backup",
    }
)


def picture() -> str:
    """Return the diagrams as SVG."""
    legend = [(kind(effect), str(effect), meaning) for effect, meaning in _MEANINGS.items()]
    return render_template("lifecycle.svg.j2", lanes=LANES, legend=legend)
