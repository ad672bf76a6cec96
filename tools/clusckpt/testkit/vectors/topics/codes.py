r"""Vector scripts for the inputs and results of the registry checkpoint control codes."""

from dataclasses import replace

import msgspec

from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics.common import (
    BELOW,
    OFFLINE,
    ONLINE,
    ROOT,
    SETTLED,
    Part,
    code,
    combined,
    given,
    resource,
    some,
    start,
    write,
)
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.register import RuleID

ADD = "ADD_REGISTRY_CHECKPOINT"
DELETE = "DELETE_REGISTRY_CHECKPOINT"
GET = "GET_REGISTRY_CHECKPOINTS"
ADDS = (ADD, "ADD_REGISTRY_CHECKPOINT_32BIT", "ADD_REGISTRY_CHECKPOINT_64BIT")
ALTERNATE = "Software\\Wow6432Node\\A"
KEYS = {ROOT: ("v",), ALTERNATE: ("v",)}

GIVEN: dict[str, str | None] = {
    "the key": ROOT,
    "the key in another case": "SOFTWARE\\a",
    "a key below": BELOW,
    "a key that is not there": "Software\\Nowhere",
    "a leading backslash": "\\Software\\A",
    "a trailing backslash": "Software\\A\\",
    "a doubled backslash": "Software\\\\A",
    "a hive": "HKEY_LOCAL_MACHINE\\Software\\A",
    "the empty string": "",
    "no buffer": None,
    "the alternate key": ALTERNATE,
}
LISTED: dict[str, Part] = {
    **{f"{name.lower()} came first": (code(name),) for name in (*ADDS, "ADD_CRYPTO_CHECKPOINT")},
}
FOLLOWED: dict[str, Part] = {
    "then listed": (code(GET, None),),
    "then changed and restarted": (write(), ONLINE, write(3), OFFLINE, write(4), ONLINE),
}


def _calls() -> dict[str, ClusterResourceControl]:
    """Return control code calls that vary the access, caller, node, encoding and output buffer."""
    plain = code(ADD)
    ask = code(GET, None)
    change = msgspec.structs.replace
    unterminated = ROOT.encode("utf-16-le").hex()
    return {
        "with read access": change(plain, access="Read"),
        "of a read-only server": change(plain, server="read-only"),
        "by a 32-bit program": change(plain, caller="32"),
        "by a 64-bit program": change(plain, caller="64"),
        "on its node": change(plain, host_node="N1"),
        "on another node": change(plain, host_node="N2"),
        "not terminated": change(plain, input=None, input_bytes=unterminated),
        "terminated": change(plain, input=None, input_bytes=unterminated + "0000"),
        "with an odd byte": change(plain, input=None, input_bytes=unterminated + "00"),
        "of no resource": change(plain, resource="Z"),
        "by number": change(plain, code=ControlCode[ADD].value),
        "delete with read access": change(code(DELETE), access="Read"),
        "delete of a read-only server": change(code(DELETE), server="read-only"),
        "list with read access": change(ask, access="Read"),
        "list with a large buffer": change(ask, output_size=400),
        "list with a small buffer": change(ask, output_size=4),
        "list with no room": change(ask, output_size=0),
        "list without a buffer": change(ask, output_null=True, output_size=0),
        "list of a type": code("TYPE_GET_REGISTRY_CHECKPOINTS", None),
        "list of containers": code("GET_CRYPTO_CHECKPOINTS", None),
        "list of containers of a type": code("TYPE_GET_CRYPTO_CHECKPOINTS", None),
    }


CALLS: dict[str, Part] = {name: (call,) for name, call in _calls().items()}
AMBIGUITIES = tuple(AmbiguityID(f"A{number}") for number in (*range(4, 20), 22, 33, 37, 38, 41, 43))

CODES = Topic(
    "codes",
    "Control codes for registry checkpoints",
    frozenset(
        {
            RuleID.ADD_REGISTRY,
            RuleID.ADD_REGISTRY_32BIT,
            RuleID.ADD_REGISTRY_64BIT,
            RuleID.DELETE_REGISTRY,
            RuleID.GET_REGISTRY,
            RuleID.GET_CRYPTO,
            RuleID.TYPE_GET_REGISTRY,
            RuleID.TYPE_GET_CRYPTO,
            RuleID.NAMES_CASELESS,
            RuleID.NOT_PASSED_TO_DLL,
            RuleID.KB_CAPTURE_AT_ADD,
        }
    ),
    AMBIGUITIES,
    {
        "bare": start(resource("A", "GA"), keys=KEYS),
        "x86": start(resource("A", "GA"), keys=KEYS, platform="x86"),
        "root": start(resource("A", "GA", ROOT), keys=KEYS),
    },
    (
        *(*combined("bare", {"": ()}, given(GIVEN, name)) for name in (*ADDS, DELETE)),
        *(*some(combined("bare", LISTED, given(GIVEN, name)), 2) for name in (*ADDS, DELETE)),
        *combined("bare", SETTLED, given(GIVEN, ADD)),
        *some(combined("bare", given(GIVEN, *ADDS), FOLLOWED), 3),
        *combined("bare", {"two roots": (code(ADD), code(ADD, ALTERNATE))}, CALLS),
        *(*combined("x86", given(GIVEN, name)) for name in ADDS),
        *combined("bare", SETTLED, CALLS),
        *(
            replace(script, title=f"with a root, {script.title}")
            for script in some(combined("root", SETTLED, CALLS), 2)
        ),
        *combined("root", SETTLED, given(GIVEN, DELETE)),
    ),
)
