"""The facts of an incident, and the closed questions and options that confirm them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, fields, replace
from enum import StrEnum
from typing import Final


class Then(StrEnum):
    """What happened between the change of a setting and the moment when it was wrong."""

    START = "start"
    FAILOVER = "failover"
    FAILBACK = "failback"
    NOTHING = "nothing"
    OTHER_SERVICE = "other-service"
    REBOOT = "reboot"
    """The service then started on the same node or failed over; both are modelled."""


@dataclass(frozen=True, slots=True)
class Facts:
    """What is known about an incident; None is unknown. `QUESTIONS` defines most of the fields.

    Attributes:
        lost: somebody found the setting wrong on some node.
        kept: the node where the change was made still has it.
        worked: the service ran with the new value for a time.
        shared: a resource of another group checkpoints the same key.
        copy_differs: a stored copy differs from what a node has.
        stored_right: the stored copy in a file has the right value.
        save_failed: a log shows a failed save that may be of this key.
        on_changed_node: the service is now on the node where the change was made.
        all_right: every node has the right value.
        stopped: a file shows that the service, or the holder of its checkpoint, is not online now.
    """

    then: Then | None = None
    online: bool | None = None
    on_owner: bool | None = None
    starts: bool | None = None
    owner_right: bool | None = None
    listed: bool | None = None
    restore_failed: bool | None = None
    recreated: bool | None = None
    crashed: bool | None = None
    started_outside: bool | None = None
    alternates: bool | None = None
    lost: bool | None = None
    kept: bool | None = None
    worked: bool | None = None
    shared: bool | None = None
    copy_differs: bool | None = None
    stored_right: bool | None = None
    save_failed: bool | None = None
    on_changed_node: bool | None = None
    all_right: bool | None = None
    stopped: bool | None = None

    def known(self) -> dict[str, bool | Then]:
        """Return the facts that are known, by field name."""
        values = {field.name: getattr(self, field.name) for field in fields(self)}
        return {name: value for name, value in values.items() if value is not None}

    def over(self, weaker: Facts) -> Facts:
        """Return these facts, completed by those of a weaker source.

        >>> Facts(online=False).over(Facts(online=True, listed=True)).known()
        {'online': False, 'listed': True}
        """
        return replace(weaker, **self.known())  # type: ignore[arg-type]

    def agrees_with(self, other: Facts) -> bool:
        """Return whether no fact has different values in the two."""
        return self.over(other) == other.over(self)


@dataclass(frozen=True, slots=True)
class Names:
    """What the user says things are called; empty if unknown. Keys are below HKLM.

    `holder` is the resource that has the checkpoint, `root` is the checkpoint's key, and `guest`
    is the group of another service that checkpoints it.
    """

    setting: str = ""
    key: str = ""
    service: str = ""
    changed_on: str = ""
    running_on: str = ""
    should_be: str | None = None
    group: str = ""
    holder: str = ""
    root: str = ""
    guest: str = ""


@dataclass(frozen=True, slots=True)
class Question:
    """A closed question about one field of `Facts`, with the option that answers it."""

    field: str
    option: str
    text: str

    @property
    def answers(self) -> Mapping[str, bool | Then]:
        """The allowed answers, as typed."""
        if self.field == "then":
            return {then.value: then for then in Then}
        return {"yes": True, "no": False}

    def answered(self, facts: Facts, answer: str) -> Facts:
        """Return the facts with an answer. An answer to the question `then` also sets `lost`."""
        changes = {self.field: self.answers[answer], "lost": facts.lost or self.field == "then"}
        return replace(facts, **changes)  # type: ignore[arg-type]


QUESTIONS: Final = {
    field: Question(field, option, text)
    for field, option, text in (
        ("then", "--then", "What happened after the change, right before the setting was wrong?"),
        ("online", "--online", "Was the service running when the setting was changed?"),
        ("on_owner", "--on-owner", "Was the change made on the node that owned the service?"),
        ("starts", "--starts", "Does the service start now?"),
        ("owner_right", "--owner-right", "Is the setting right on the node that owns it now?"),
        ("listed", "--on-list", "Does Get-ClusterCheckpoint list the key, or a key above it?"),
        ("restore_failed", "--restore-failed", "Was event 1024 logged for the key at that time?"),
        ("recreated", "--recreated", "Was the key deleted and recreated, as by New-Item -Force?"),
        ("crashed", "--crashed", "Did the node crash within seconds of the change?"),
        ("started_outside", "--started-outside", "Was it started outside the cluster (net start)?"),
        ("alternates", "--alternates", "Does a repair on one node always break the other node?"),
    )
}
"""The most useful question comes first."""

STATEMENTS: Final = {
    "then": {
        "start": "After the change, the service was started on the same node",
        "failover": "After the change, the service moved to another node",
        "failback": "After the change, the service moved to another node and back",
        "nothing": "Nothing happened between the change and the loss",
        "other-service": "After the change, another service started on the node",
        "reboot": "After the change, the node was rebooted",
    },
    **{
        field: {"yes": text.format(yes), "no": text.format(no)}
        for field, text, yes, no in (
            ("online", "The service was {} when the setting was changed", "running", "not running"),
            ("on_owner", "The change {} made on the node that owned the service", "was", "was not"),
            ("starts", "The service {} now", "starts", "does not start"),
            ("owner_right", "The setting is {} on the node that owns it now", "right", "wrong"),
            ("listed", "The key is {} by a checkpoint", "covered", "not covered"),
            ("restore_failed", "{} event 1024 was logged for the key at that time", "An", "No"),
            ("recreated", "The key {} deleted and recreated", "was", "was not"),
            ("crashed", "The node {} within seconds of the change", "crashed", "did not crash"),
            ("started_outside", "The service {} started outside the cluster", "was", "was not"),
            ("alternates", "A repair on one node {} break the other", "does", "does not always"),
        )
    },
}
"""Each answer to each question, as a statement."""


def as_options(facts: Facts) -> Iterator[str]:
    """Yield the command-line arguments that state the facts.

    >>> list(as_options(Facts(then=Then.START, online=False)))
    ['--then', 'start', '--online', 'no']
    """
    for field, value in facts.known().items():
        if question := QUESTIONS.get(field):
            yield question.option
            yield next(typed for typed, meant in question.answers.items() if meant is value)
