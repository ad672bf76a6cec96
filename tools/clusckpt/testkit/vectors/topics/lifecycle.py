"""Vector scripts for resource states, dependencies, moves, failover and shared keys."""

from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics.common import (
    AWAY,
    BACK,
    BELOW,
    CRASH,
    FAIL,
    JOIN,
    OFFLINE,
    ONLINE,
    ROOT,
    STATES,
    Part,
    code,
    combined,
    resource,
    some,
    start,
    write,
)
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import (
    DeleteClusterResource,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
)
from clusckpt_spec.register import RuleID

BEFORE: dict[str, Part] = {
    **STATES,
    "moved": (ONLINE, AWAY),
    "its node is down": (CRASH,),
    "failed over": (ONLINE, CRASH),
    "every node is down": (ONLINE, CRASH, NodeCrash("N2")),
}
REQUESTS: dict[str, Part] = {
    "online": (ONLINE,),
    "offline": (OFFLINE,),
    "fails": (FAIL,),
    "deleted": (DeleteClusterResource("A"),),
    "moved": (AWAY,),
    "moved back": (BACK,),
    "moved anywhere": (MoveClusterGroup("GA"),),
    "crash": (CRASH,),
    "crash of the other node": (NodeCrash("N2"),),
    "join": (JOIN,),
    "join of the other node": (NodeJoin("N2"),),
    "changed": (write(5),),
}
NEEDED: dict[str, Part] = {
    "the needed one": (OnlineClusterResource("C"),),
    "its dependent": (ONLINE,),
    "both offline": (ONLINE, OfflineClusterResource("C")),
    "dependent offline": (ONLINE, OFFLINE),
    "the needed one fails": (ONLINE, FailClusterResource("C")),
    "the needed one is deleted": (DeleteClusterResource("C"),),
    "both move": (ONLINE, AWAY),
    "both crash": (ONLINE, CRASH),
}

LIFE = Topic(
    "life",
    "States, moves and failovers",
    frozenset({RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES, RuleID.MOVE_GROUP, RuleID.FAILOVER}),
    (AmbiguityID.A29, AmbiguityID.A30, AmbiguityID.A46),
    {
        "root": start(resource("A", "GA", ROOT)),
        "preferred": start(resource("A", "GA", ROOT), preferred=("N1", "N2")),
        "needs": start(resource("A", "GA", ROOT, needs=("C",)), resource("C", "GA")),
    },
    (
        *combined("root", BEFORE, REQUESTS),
        *some(combined("root", BEFORE, REQUESTS, {"once more": (ONLINE,)}), 3),
        *some(combined("preferred", BEFORE, REQUESTS, {"": (), "then back": (JOIN,)}), 3),
        *combined("needs", NEEDED, REQUESTS),
    ),
)


TOGETHER = MoveClusterGroup("GB", "N1")
B_ONLINE = OnlineClusterResource("B")

FIRST: dict[str, Part] = {
    "A runs": (ONLINE, write(2)),
    "B runs": (B_ONLINE, write(3, node="N2")),
    "both run": (ONLINE, B_ONLINE, write(2), write(3, node="N2")),
    "neither runs": (),
}
THEN: dict[str, Part] = {
    "B comes to A": (TOGETHER,),
    "A goes to B": (AWAY,),
    "N1 crashes": (CRASH,),
    "they change places": (AWAY, TOGETHER),
}
LAST: dict[str, Part] = {
    "": (),
    "A is brought online": (ONLINE,),
    "A is restarted": (OFFLINE, ONLINE),
    "something changes": (write(5), write(6, node="N2")),
}
ADDS: dict[str, Part] = {
    "A adds it": (code("ADD_REGISTRY_CHECKPOINT"),),
    "A adds what is below": (code("ADD_REGISTRY_CHECKPOINT", BELOW),),
    "B adds it": (TOGETHER, code("ADD_REGISTRY_CHECKPOINT", resource="B")),
    "B adds what is below": (TOGETHER, code("ADD_REGISTRY_CHECKPOINT", BELOW, "B")),
}

INSTANCES = Topic(
    "instances",
    "Resources that share a key",
    frozenset({RuleID.INSTANCES, RuleID.RESTORE_BEFORE_ONLINE, RuleID.MOVE_GROUP}),
    (AmbiguityID.A22, AmbiguityID.A23, AmbiguityID.A24, AmbiguityID.A31),
    {
        "same": start(resource("A", "GA", ROOT), resource("B", "GB", ROOT)),
        "nested": start(resource("A", "GA", ROOT), resource("B", "GB", BELOW)),
        "bare": start(resource("A", "GA"), resource("B", "GB")),
        "root": start(resource("A", "GA", ROOT), resource("B", "GB")),
    },
    (
        *(*some(combined(begin, FIRST, THEN, LAST), 2) for begin in ("same", "nested")),
        *(
            *combined(begin, ADDS, ADDS, {"both online": (ONLINE, B_ONLINE)})
            for begin in ("bare", "root")
        ),
    ),
)
