"""Serve the model, optionally with a planted bug, for testing the vector runners.

`python served.py READING BUG` speaks clusckpt-adapter/1. With `plain` as the first argument, it
answers the function calls of `adapter.c` line by line.
"""

import json
import sys
from typing import Any

import msgspec

from clusckpt.testkit.planted import GALLERY
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.rpc import serve
from clusckpt_model.rules import rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import READINGS


def party_of(reading: str, bug: str) -> ModelSystem:
    """The model under a reading, or the planted bug of that name."""
    if bug == "none":
        return ModelSystem(rulebook(READINGS[reading]))
    (planted,) = (one for one in GALLERY if one.name == bug)
    return ModelSystem(planted.rulebook, behaviour=planted.behaviour)


def answered(system: ModelSystem, method: str, given: Any) -> str:
    """Return the result of one function call."""
    if method == "reset":
        given.pop("watch")
        system.reset(msgspec.convert(given, ResetParams))
        return "null"
    if method == "observe":
        return msgspec.json.encode(system.observe(msgspec.convert(given, ObserveParams))).decode()
    returned = system.call(msgspec.convert(given, AnyEvent)).returned
    status = Status[returned] if isinstance(returned, str) else returned
    return str((status or 0) & 0xFFFFFFFF)


def answer_lines(system: ModelSystem) -> None:
    """Respond to each line until the input ends."""
    for line in sys.stdin:
        method, _, given = line.partition(" ")
        sys.stdout.write(answered(system, method, json.loads(given)) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    *plain, chosen, planted = sys.argv[1:]
    if plain:
        answer_lines(party_of(chosen, planted))
    else:
        serve(party_of(chosen, planted), sys.stdin.buffer, sys.stdout.buffer)
