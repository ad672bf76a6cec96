"""Ask a person for observations, validate the answers and convert them to an `Observation`."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Final, Literal

import msgspec

from clusckpt.files.keys.key_checks import key_fault, value_fault
from clusckpt.messages.text import listed
from clusckpt.reporting.powershell import cmdlet, listed_checkpoints, quoted_for_powershell
from clusckpt.testkit.systems.prompts import Check
from clusckpt.testkit.systems.reg_query import (
    PrintedKey,
    RegQueryError,
    is_not_found_message,
    is_reg_query_output,
    printed_keys,
)
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry.serialization import describe_name
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.adapter import NamedValues, ObserveParams
from clusckpt_spec.formats.trace import (
    LEAST_STATUS,
    MOST_STATUS,
    Observation,
    ObservedKey,
    ObservedTree,
)
from clusckpt_spec.formats.values import WrittenValue


def status_fault(answer: str) -> str | None:
    """Validate a status: a 32-bit decimal or 0x number, a status name, or `none`.

    >>> [status_fault(item) is None for item in ("183", "0x80090016", "NTE_BAD_KEY", "none", "ok")]
    [True, True, True, True, False]
    """
    if answer == "none" or answer in Status.__members__:
        return None
    try:
        fits = LEAST_STATUS <= int(answer[:20], 0) <= MOST_STATUS
    except ValueError:
        fits = False
    return None if fits else f"a 32-bit number, none, or one of {', '.join(Status.__members__)}"


def split_answer(answer: str) -> tuple[str, ...]:
    """Split a comma-separated answer.

    >>> split_answer("Online, Offline")
    ('Online', 'Offline')
    """
    return tuple(part.strip() for part in answer.split(","))


def several_of(names: Iterable[str], number: int) -> Check:
    """Return a validator that accepts exactly `number` of these names, separated by commas.

    >>> several_of(["Online", "Offline"], 2)("Online")
    '2 of "Online", "Offline"'
    """
    allowed = list(names)
    expected = listed(allowed) if number == 1 else f"{number} of {listed(allowed)}"

    def check(answer: str) -> str | None:
        parts = split_answer(answer)
        return None if len(parts) == number and set(parts) <= set(allowed) else expected

    return check


def non_empty(answer: str) -> str | None:
    """Validate that an answer is not empty.

    >>> non_empty(""), non_empty("x")
    ('a non-empty answer', None)
    """
    return None if answer else "a non-empty answer"


Ask = Callable[[str, Check], str]
"""Asks a question and returns an answer that the validator has accepted."""

_ABSENT = "absent"
_NO_KEY = "no key"
_UNSEEN: Final = "unseen"
_VALUE = 'text in double quotes, a number, {"type": …, "hex": …}, absent, no key, or unseen'
_RESOURCE_STATES = tuple(map(state_label, ResourceState))


def ask_observation(ask: Ask, wanted: ObserveParams, nodes: tuple[str, ...]) -> Observation:
    """Ask for each requested observation, omitting those that the person cannot see.

    >>> wanted = ObserveParams(states=("SQL",))
    >>> ask_observation(lambda question, check: "Online", wanted, ("N1",)).states
    {'SQL': 'Online'}
    """
    return Observation(
        states=_ask_each(ask, wanted.states, "Get-ClusterResource", "State", _RESOURCE_STATES),
        owners=_ask_each(ask, wanted.owners, "Get-ClusterGroup", "OwnerNode", nodes),
        registry={node: _ask_tree(ask, node, keys) for node, keys in wanted.registry.items()},
        containers={
            node: {
                text: keys for text in texts if (keys := _ask_container(ask, node, text)) != _UNSEEN
            }
            for node, texts in wanted.containers.items()
        },
        checkpoints={
            name: roots
            for name in wanted.checkpoints
            if (roots := _ask_roots(ask, name)) is not None
        },
    )


def _ask_each(
    ask: Ask, names: Sequence[str], command: str, field: str, allowed: tuple[str, ...]
) -> dict[str, str]:
    """Ask one question about several names, and omit those answered with `unseen`."""
    if not names:
        return {}
    shown = f"{cmdlet(command, 'Name', *names)}: {field}"
    order = " of each, in this order, separated by commas" if len(names) > 1 else ""
    answer = ask(f"{shown}{order}? (or {_UNSEEN})", several_of((*allowed, _UNSEEN), len(names)))
    answers = zip(names, split_answer(answer), strict=True)
    return {name: reply for name, reply in answers if reply != _UNSEEN}


def _ask_tree(ask: Ask, node: str, keys: NamedValues) -> ObservedTree:
    printed: dict[Folded, PrintedKey] = {}
    answers = ((key, _ask_key(ask, node, key, names, printed)) for key, names in keys.items())
    return {key: values for key, values in answers if values != _UNSEEN}


def _ask_key(
    ask: Ask, node: str, key: str, names: tuple[str, ...], printed: dict[Folded, PrintedKey]
) -> ObservedKey | Literal["unseen"]:
    """Ask for the values of a key. The first answer also shows whether the key exists.

    Pasted `reg query` output may include other values and keys, which are then not asked for.
    `unseen` ends the questions about the key. The values that are known by then still count.
    """
    path = quoted_for_powershell(f"HKLM\\{key}")
    query = f"on {quoted_for_powershell(node)}: reg query {path}"
    if not names:
        there = ask(f"{query}: is the key there?", partial(_presence_fault, key=key))
        return _PRESENCE.get(there, None if is_not_found_message(there) else {})
    values: dict[str, WrittenValue | None] = {}
    can_ask = True
    for name in names:
        if fold(key) not in printed or not printed[fold(key)].covers(name):
            if not can_ask:
                continue
            question = f"{query}: what is the value {describe_name(name)}? Enter {_VALUE}"
            answer = ask(question, partial(_value_fault, key=key, name=name))
            if answer == _UNSEEN:
                can_ask = False
                continue
            if answer == _NO_KEY or (is_not_found_message(answer) and not values):
                return None
            if not is_reg_query_output(answer):
                values[name] = _parse_value(answer)
                continue
            printed |= printed_keys(answer, key, name)
        values[name] = printed[fold(key)].values.get(fold(name))
    return values or _UNSEEN


_PRESENCE: Final[dict[str, ObservedKey | Literal["unseen"]]] = {
    "yes": {},
    "no": None,
    _UNSEEN: _UNSEEN,
}


def _presence_fault(answer: str, key: str) -> str | None:
    if answer in _PRESENCE or is_not_found_message(answer):
        return None
    return _printed_fault(answer, key, None) if is_reg_query_output(answer) else listed(_PRESENCE)


def _value_fault(answer: str, key: str, name: str) -> str | None:
    if answer in {_ABSENT, _NO_KEY, _UNSEEN} or is_not_found_message(answer):
        return None
    if is_reg_query_output(answer):
        return _printed_fault(answer, key, name)
    try:
        value = msgspec.json.decode(answer.encode(), type=WrittenValue)
    except msgspec.DecodeError, UnicodeError, RecursionError:
        return _VALUE
    fault = value_fault(value)
    return None if fault is None else fault.allowed


def _printed_fault(answer: str, key: str, name: str | None) -> str | None:
    try:
        printed_keys(answer, key, name)
    except RegQueryError as error:
        return str(error)
    return None


def _parse_value(answer: str) -> WrittenValue | None:
    if answer == _ABSENT or is_not_found_message(answer):
        return None
    value: WrittenValue = msgspec.json.decode(answer.encode(), type=WrittenValue)
    return value


def _ask_container(ask: Ask, node: str, text: str) -> str | None:
    question = (
        f"on {quoted_for_powershell(node)}: which keys are in the machine key container "
        f"{quoted_for_powershell(text)}? Enter the label that you gave them, {_ABSENT}, or "
        f"{_UNSEEN}"
    )
    answer = ask(question, non_empty)
    return None if answer == _ABSENT else answer


def _ask_roots(ask: Ask, name: str) -> tuple[str, ...] | None:
    question = (
        f"{listed_checkpoints(name, 'Registry')}: which keys are listed? "
        'Enter a JSON list, such as ["Software\\\\Acme"]; [] if there are none (or '
        f"{_UNSEEN})"
    )
    answer = ask(question, _roots_fault)
    return None if answer == _UNSEEN else _parse_roots(answer)


def _roots_fault(answer: str) -> str | None:
    if answer == _UNSEEN:
        return None
    try:
        roots = _parse_roots(answer)
    except msgspec.DecodeError, UnicodeError, RecursionError:
        return f"a JSON list of strings with each backslash doubled, or {_UNSEEN}"
    return next((fault.allowed for root in roots if (fault := key_fault(root))), None)


def _parse_roots(answer: str) -> tuple[str, ...]:
    return msgspec.json.decode(answer.encode(), type=tuple[str, ...])
