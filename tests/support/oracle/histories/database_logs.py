"""Tiny logs that edit a checkpointed key or restore the database, each with its verdict."""

from tests.support.oracle.histories.tiny_logs import KEY

_ROOT = {"registry_checkpoints": [{"key": KEY}]}
_A = {"name": "A", "group": "G", **_ROOT}
_SIBLING = {"cluster": {"resources": [_A, {"name": "S", "group": "G"}]}}
_DISK = {"cluster": {"resources": [_A | {"dependencies": ["S"]}, {"name": "S", "group": "G"}]}}
_ONLY_N1 = {"cluster": {"resources": [_A | {"possible_owners": ["N1"]}]}}

# A has stopped on N2 with a 3. N1 still has the 1.
_STOPPED = "1 Started A N1 1, 3 Stopped A N1, 5 Started A N2 1, 6 set N2 3, 101 Stopped A N2"
_EDIT = f"{_STOPPED}, 110 remove A, 120 set N2 5, 130 add A"
_EDIT_ON_N1 = f"{_STOPPED}, 110 remove A, 120 set N1 5, 130 add A"

# The backup has a 1. N1 has a 5, and N2 a 2.
_BACKUP = "1 online A 0, 10 backup, 15 set N1 5"
_RESTORED = f"{_BACKUP}, 200-230 restore N1"
_BOTH = f"0 online S 0, {_RESTORED}"
_SAVED = "1 Started A N1 1, 2 set N1 5, 3600 backup"


def _pair(lines, right, wrong, header=None):
    """Return a log twice: with the right value for its `?`, and with a wrong one."""
    return [
        (lines.replace("?", str(value)).split(", "), header or {}, value == right)
        for value in (right, wrong)
    ]


EDITS = {
    "start": _pair(f"{_EDIT}, 140-143 online A 0, 142 Started A N2 ?", 5, 1),
    "slow start": _pair(f"{_EDIT}, 140 online A, 141 poll G Pending, 150 Started A N2 ?", 5, 1),
    "late line": _pair(f"{_EDIT}, 140-143 online A 0, 160 Started A N2 ?", 5, 1),
    "polls": _pair(f"{_EDIT}, 125 poll A Offline, 135 poll G Offline, 142 Started A N2 ?", 5, 1),
    "owner": _pair(f"{_EDIT}, 133 poll A Offline, 135 poll G N2, 142 Started A N1 ?", 5, 1),
    "move": _pair(f"{_EDIT}, 135 move G N1 0, 140 online A, 142 Started A N1 ?", 5, 1),
    "crash": _pair(f"{_EDIT}, 135 NodeCrash N1, 142 Started A N2 ?", 5, 1),
    "disk": _pair(f"{_EDIT}, 140 online A, 142 Started A N2 ?", 5, 1, _DISK),
    "both nodes": _pair(f"{_EDIT}, 125 set N1 7, 140 online A, 142 Started A N2 ?", 5, 7),
    "wrong node": _pair(f"{_EDIT_ON_N1}, 140-143 online A 0, 142 Started A N2 ?", 3, 5),
    "failover": _pair(f"{_EDIT_ON_N1}, 140-143 online A 0, 160 Started A N2 ?", 5, 1),
    "unlogged move": _pair(f"{_EDIT_ON_N1}, 140-143 online A 0, 142 Started A N1 ?", 5, 1),
    "polled move": _pair(f"{_EDIT}, 135 poll G N1, 142 Started A N2 ?", 1, 3),
    "after a crash": _pair(
        f"{_EDIT}, 125 NodeCrash N2, 135 NodeJoin N2, 140 move G N2 0, 142 Started A N2 ?", 1, 3
    ),
    "no lines": _pair("1 remove A, 2 set N1 5, 3 add A, 4 online A 0, 5 read N1 ?", 5, 2),
    "first lines": _pair("1 remove A, 2 set N1 5, 3 add A, 4 online A, 5 Started A N1 ?", 5, 2),
}

RESTARTS = {
    "deadline": _pair(f"{_RESTORED}, ? read N1 5, 900 poll A Online", 409, 411),
    "timeout": _pair(
        f"{_RESTORED}, ? read N1 5, 900 poll A Online", 829, 831, {"pending_timeout": 600}
    ),
    "no poll": _pair(f"{_RESTORED}, ? read N1 5, 900 read N1 1", 409, 411),
    "other node": _pair(f"{_BACKUP}, 200-230 restore N2, ? read N2 2, 900 read N2 1", 409, 411),
    "offline": _pair(f"{_RESTORED}, 900 poll A Offline, ? read N1 5, 2000 read N1 1", 1079, 1081),
    "pending": _pair(
        f"{_RESTORED}, 900 poll G Pending, ? read N1 5, 2000 poll G Online", 1079, 1081
    ),
    "late restart": _pair(
        f"{_RESTORED}, 900 poll G Offline, 950 poll G Online, 960 read N1 ?", 1, 5
    ),
    "stays offline": _pair(f"{_RESTORED}, 900 read N1 ?, 2000 poll A Offline", 5, 1),
    "join": _pair(f"{_RESTORED}, 240 NodeJoin N2, 900 set N1 6, 950 read N1 ?", 6, 1),
    "late join": _pair(
        f"{_RESTORED}, 900 set N1 6, 910 NodeJoin N2, 920 poll A Online, 950 read N1 ?", 6, 1
    ),
    "later stop": _pair(
        f"{_RESTORED}, 900 set N1 6, 950 read N1 ?, 960 offline A 0, 970 poll A Offline", 6, 1
    ),
    "request": _pair(f"{_RESTORED}, 900 read N1 5, 910 online A 0, 920 read N1 ?", 1, 5),
    "refusal": _pair(
        f"{_RESTORED}, 240 move G N2 5005, 900 poll A Offline, ? read N1 5, 2000 read N1 1",
        1079,
        1081,
    ),
    "move": _pair(
        f"{_RESTORED}, 240 NodeJoin N2, 900 read N1 5, 910 move G N2 0, 920 read N2 ?", 1, 2
    ),
    "failover": _pair(
        f"{_RESTORED}, 240 NodeJoin N2, 900 read N1 5, 910 NodeCrash N1, 990 read N2 ?", 1, 5
    ),
    "reboot": _pair(
        f"{_RESTORED}, 900 read N1 5, 910 NodeCrash N1, 1500 NodeJoin N1, "
        "1510 poll A Online, 1520 read N1 ?",
        1,
        5,
    ),
    "only owner": _pair(
        f"{_BACKUP}, 200 restore N2, 900 NodeJoin N1, 910 poll A Online, 920 read N1 ?",
        1,
        5,
        _ONLY_N1,
    ),
    "failed and stopped": _pair(
        f"{_RESTORED}, 231 read N1 5, 300 read N1 1, 310 NodeJoin N2, 700 FailClusterResource A, "
        "900 offline A 0, 910 poll A Offline, 920 NodeCrash N1, 990 read N2 ?",
        2,
        1,
    ),
    "twice": _pair(f"{_RESTORED}, 900 restore N1, ? read N1 5, 2000 read N1 1", 1079, 1081),
    "sibling": _pair(
        f"{_BOTH}, ? read N1 5, 900 poll S Offline, 910 read N1 1", 409, 411, _SIBLING
    ),
    "sibling starts": _pair(
        f"{_BOTH}, 240 online S 0, ? read N1 5, 910 read N1 1", 409, 411, _SIBLING
    ),
    "provider": _pair(
        f"{_BOTH}, 900 poll S Offline, ? read N1 5, 2000 read N1 1", 1079, 1081, _DISK
    ),
    "dependent": _pair(
        f"{_BOTH}, 900 poll A Offline, ? read N1 5, 2000 read N1 1", 1079, 1081, _DISK
    ),
    "other group": _pair(f"{_RESTORED}, ? read N1 5, 900 poll B Offline, 910 read N1 1", 409, 411),
}

LIFETIMES = {
    "other node": _pair(f"{_SAVED}, 7200 restore N2, 7300 Started A N2 ?", 5, 1),
    "same node": _pair(f"{_SAVED}, 7200 restore N1, 9000 Started A N1 ?", 5, 1),
    "during": _pair(f"{_SAVED}, 7200-7240 restore N2, 7235 Started A N2 ?", 5, 1),
    "poll": _pair(f"{_SAVED}, 7200 restore N2, 7210 poll A Offline N2, 7300 Started A N2 ?", 5, 1),
    "disk": _pair(f"{_SAVED}, 7200 restore N2, 9000 Started A N2 ?", 5, 1, _DISK),
    "refused": _pair(f"{_SAVED}, 7200 restore N2 ?, 7300 Started A N2 1", 5, 0),
    "retried": _pair(f"{_SAVED}, 7100 restore N2 5, 7200 restore N2, 7300 Started A N2 ?", 5, 1),
    "earlier death": _pair(f"{_SAVED}, 7200 restore N2, ? Started A N2 1", 7100, 7300),
    "two starts": _pair(
        f"{_SAVED}, 7200-7240 restore N2, 7201 Started A N2 5, 7250 Started A N2 ?", 5, 2
    ),
}

CASES = {
    f"{topic}: {name}, {'right' if is_right else 'wrong'}": (lines, header, is_right)
    for topic, pairs in {"edit": EDITS, "restart": RESTARTS, "lifetime": LIFETIMES}.items()
    for name, pair in pairs.items()
    for lines, header, is_right in pair
}
