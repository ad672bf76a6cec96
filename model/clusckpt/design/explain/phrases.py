"""Finding the phrases of the vocabulary in what somebody writes."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.vocabulary import (
    APART,
    CHANGED_ON,
    CIRCUMSTANCES,
    PHRASES,
    RUNNING_ON,
    WORDS,
    Sign,
)


def _compiled(phrases: Iterable[str]) -> re.Pattern[str]:
    pattern = "|".join(phrases).replace("~", r"(?: \w+){0,3}")
    for _ in range(2):  # words may stand for others
        pattern = re.sub(r"[A-Z]{2,}", lambda one: f"(?:{WORDS[one[0]]})", pattern)
    return re.compile(rf"(?<!\w)(?:{pattern})(?!\w)")


_PATTERNS: Final = [(sign, _compiled(phrases)) for sign, phrases in PHRASES]
_APART: Final = _compiled(APART)
_CIRCUMSTANCES: Final = {cause: _compiled(phrases) for cause, phrases in CIRCUMSTANCES.items()}
_CHANGED_ON: Final = _compiled(CHANGED_ON)
_RUNNING_ON: Final = _compiled(RUNNING_ON)
_LOOKED: Final = re.compile(
    r"\b(?:says?|shows?|display\w*|regedit|registry|look\w*|i do not see|number|still|passive|"
    r"idle|standby)\b"
)
_SETTING: Final = re.compile(
    r"\b(?:regist(?:ry|er)|hklm|reg|settings?|config\w*|values?|param\w*|keys?|options?|ports?|"
    r"paths?|modes?|propert\w+|switch(?:es)?|flags?|preferences?|entr(?:y|ies)|licen[cs]es?|types?|"
    r"passwords?|secrets?|credentials?|checkpoints?)\b"
)
_CLUSTERED: Final = re.compile(
    r"\b(?:cluster\w*|nodes?|fail\w*[ -]?over|services?|servers?|instances?|roles?|sql|fci|wsfc|"
    r"regist(?:ry|er)|hklm|apps?|applications?)\b"
)
_ASKED: Final = re.compile(r"^(?:how|what is|what are|which|where|can i|is it possible)\b")
_LONG_FORMS: Final = (
    (re.compile(r"\bwon'?t\b"), "will not"),
    (re.compile(r"\b(?:can'?t|cannot)\b"), "can not"),
    (re.compile(r"\b(do|does|did|is|are|was|were|has|have|had|would|could)n'?t\b"), r"\1 not"),
    (re.compile(r"\b(it|that|there|he|she|which|one)'s\b"), r"\1 is"),
    (re.compile(r"\b(i|we|you|they)'ve\b"), r"\1 have"),
    (re.compile(r"\b(we|you|they)'re\b"), r"\1 are"),
    (re.compile(r"(\w)'s\b"), r"\1"),
    (re.compile(r"\s+"), " "),
)


@dataclass(frozen=True, slots=True)
class Mark:
    """A phrase that tells something, and where it begins and ends."""

    sign: Sign
    start: int
    end: int


def plainly(text: str) -> str:
    """The text in small letters, without short forms, so that few phrases suffice.

    >>> plainly("It won't  start.")
    'it will not start.'
    """
    text = text.replace("\N{RIGHT SINGLE QUOTATION MARK}", "'").lower()
    for pattern, instead in _LONG_FORMS:
        text = pattern.sub(instead, text)
    return text.strip()


def marks_in(text: str) -> list[Mark]:
    """Everything that a text tells, in its order; the text comes from `plainly`.

    >>> [mark.sign.value for mark in marks_in("after the failover it will not start")]
    ['move', 'fails']
    """
    found: list[Mark] = []
    for sign, pattern in _PATTERNS:
        spans = [one.span() for one in pattern.finditer(text)]
        found += [Mark(sign, *span) for span in spans]
        for start, end in spans:
            # Crossed out, so that nothing is understood twice.
            text = f"{text[:start]}{'_' * (end - start)}{text[end:]}"
    return sorted((one for one in found if one.sign is not Sign.NAME), key=lambda one: one.start)


def pointed_to(text: str) -> frozenset[Cause]:
    """The causes of which a text tells a circumstance.

    >>> [cause.value for cause in pointed_to("i changed it on the passive node")]
    ['changed elsewhere']
    """
    found = {cause for cause, pattern in _CIRCUMSTANCES.items() if pattern.search(text)}
    changed, running = _CHANGED_ON.search(text), _RUNNING_ON.search(text)
    if changed and running and (changed[1] or changed[2]) != running[1]:
        found.add(Cause.CHANGED_ELSEWHERE)
    return frozenset(found)


def is_about_setting(text: str) -> bool:
    """Whether a text speaks of a setting, and does not only ask how something is done.

    >>> is_about_setting("the port is 80"), is_about_setting("how can i see the keys?")
    (True, False)
    """
    return _SETTING.search(text) is not None and _ASKED.search(text) is None


def is_about_service(text: str) -> bool:
    """Whether a text speaks of a service, of a server, or of a cluster."""
    return _CLUSTERED.search(text) is not None


def tells_nodes_apart(text: str) -> bool:
    """Whether a text says how it is on one node, and how on another.

    >>> tells_nodes_apart("on n1 it is on, on n2 it is off")
    True
    """
    return _APART.search(text) is not None


def only_looked(text: str) -> bool:
    """Whether somebody only looked at a node, where the service need not have run since.

    >>> only_looked("the other one shows the old port"), only_looked("users there see german")
    (True, False)
    """
    return _LOOKED.search(text) is not None
