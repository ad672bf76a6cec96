"""Vector scripts for capturing registry changes, and for restoring them before an online."""

from clusckpt.testkit.vectors.script import PlannedEvent, Topic
from clusckpt.testkit.vectors.topics.common import (
    AWAY,
    BACK,
    BELOW,
    CRASH,
    DELAY,
    DROP,
    FAIL,
    FAILED,
    LEAVING,
    OFFLINE,
    ONLINE,
    ROOT,
    STATES,
    Part,
    combined,
    resource,
    some,
    start,
    write,
)
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import (
    DllTerminate,
    LoseStoredCopy,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.register import RuleID

CHANGES: dict[str, Part] = {
    "a value is set": (write(),),
    "a text is set below": (write("x", BELOW),),
    "bytes are set": (RegSetValueEx("N1", ROOT, "v", RawValue("REG_BINARY", "00ff")),),
    "the name in another case": (RegSetValueEx("N1", "SOFTWARE\\a", "V", 3),),
    "a value is deleted": (RegDeleteValue("N1", ROOT, "v"),),
    "a subkey is deleted": (RegDeleteTree("N1", BELOW),),
    "the root is deleted": (DROP,),
    "the root is made anew": (DROP, RegCreateKeyEx("N1", ROOT)),
    "two changes": (write(), write(3, BELOW)),
    "on the other node": (write(4, node="N2"),),
}
AFTER: dict[str, Part] = {
    "then the delay passes": (DELAY,),
    "then offline and online": (OFFLINE, ONLINE),
    "then it fails and restarts": (FAIL, ONLINE),
    "then its node crashes": (CRASH,),
    "then it moves": (AWAY,),
}
AGAIN: dict[str, Part] = {
    f"{name}, draw {draw}": (DELAY, *(PlannedEvent(event, draw=draw) for event in changes), DELAY)
    for name, changes in {
        "a value is set": (write(2),),
        "a value is set twice, in time": (write(2), DELAY, write(3)),
        "a value is deleted": (RegDeleteValue("N1", ROOT, "v"),),
        "a subkey is deleted": (RegDeleteTree("N1", BELOW),),
    }.items()
    for draw in range(4)
}
LAST: dict[str, Part] = {
    f"changed last, draw {draw}": (PlannedEvent(write(5), draw=draw),) for draw in range(4)
}
ANEW: dict[str, Part] = {
    "the root is deleted and written again": (DROP, write(8)),
    "the root is deleted, written again, and time passes": (DROP, write(8), DELAY),
}
ENDED: dict[str, Part] = {
    "then offline": (OFFLINE,),
    "then it is terminated": (LEAVING, DllTerminate("A")),
    "then it fails, and the delay passes": (FAIL, DELAY),
    "then offline, changed, and the delay passes": (OFFLINE, write(6), DELAY),
}

CAPTURE = Topic(
    "capture",
    "Capturing registry changes",
    frozenset(
        {
            RuleID.CAPTURE_ONLINE,
            RuleID.OFFLINE_OVERWRITTEN,
            RuleID.ROOT_DELETED,
            RuleID.KB_CAPTURE_ONLINE,
            RuleID.KB_SAVE_AT_OFFLINE,
            RuleID.TREE_REPLACED,
        }
    ),
    (AmbiguityID.A1, AmbiguityID.A2, AmbiguityID.A3, AmbiguityID.A29, AmbiguityID.A45),
    {"root": start(resource("A", "GA", ROOT))},
    (
        *combined("root", STATES, CHANGES),
        *some(combined("root", STATES, CHANGES, AFTER), 2),
        *combined("root", {"online": (ONLINE,)}, AGAIN, {"": (), "then restarted": (FAIL, ONLINE)}),
        *combined("root", {"online": (ONLINE,)}, LAST, ENDED),
        *combined("root", {"online": (ONLINE,)}, ANEW, AFTER),
    ),
)


RUN: dict[str, Part] = {
    "never online": (),
    "was online": (ONLINE, OFFLINE),
    "was online and changed": (ONLINE, write(), OFFLINE),
    "has failed and is changed": (ONLINE, FAILED, PlannedEvent(write(7), "Failed")),
    "has failed": (ONLINE, write(), FAILED),
}
OFFLINE_CHANGES: dict[str, Part] = {
    "nothing changes": (),
    "its node is changed": (write(7),),
    "more is written below": (write(7, BELOW),),
    "a value is added": (RegSetValueEx("N1", ROOT, "w", 7),),
    "its tree is deleted": (DROP,),
    "a subkey is deleted": (RegDeleteTree("N1", BELOW),),
    "the other node is changed": (write(8, BELOW, "N2"),),
    "its copy is lost": (LoseStoredCopy("A", ROOT),),
}
RETURN: dict[str, Part] = {
    "then online": (ONLINE,),
    "then online on the other node": (AWAY, ONLINE),
    "then online, there and back": (ONLINE, AWAY, BACK),
    "then its node crashes, and it is brought online": (CRASH, ONLINE),
    "then it moves": (AWAY,),
}

RESTORE = Topic(
    "restore",
    "Restoring a tree before its resource comes online",
    frozenset(
        {
            RuleID.RESTORE_BEFORE_ONLINE,
            RuleID.OFFLINE_OVERWRITTEN,
            RuleID.KB_RESTORE_AT_ONLINE,
            RuleID.TREE_REPLACED,
        }
    ),
    (AmbiguityID.A27, AmbiguityID.A29, AmbiguityID.A30, AmbiguityID.A31),
    {"root": start(resource("A", "GA", ROOT))},
    tuple(some(combined("root", RUN, OFFLINE_CHANGES, RETURN), 2)),
)
