"""Vector scripts for cluster database backups, and for creating and deleting resources."""

from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics.common import (
    ARRIVING,
    AWAY,
    BOX,
    CRASH,
    FAIL,
    FAILED,
    JOIN,
    LEAVING,
    OFFLINE,
    ONLINE,
    ROOT,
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
    BackupClusterDatabase,
    CreateClusterResource,
    DeleteClusterResource,
    QuorumChange,
    RestoreClusterDatabase,
)
from clusckpt_spec.register import RuleID

PATH = "D:\\b"
SAVE = BackupClusterDatabase(PATH)

BEFORE_BACKUP: dict[str, Part] = {
    "offline": (),
    "online": (ONLINE,),
    "without checkpoint": (code("DELETE_REGISTRY_CHECKPOINT"),),
}
SAVED: dict[str, Part] = {
    "saved": (SAVE,),
    "saved over a file": (BackupClusterDatabase("D:\\b\\Clusbackup.dat"),),
}
BETWEEN: dict[str, Part] = {
    "": (),
    "changed": (write(4),),
    "deleted": (OFFLINE, DeleteClusterResource("A")),
    "deleted and created": (
        OFFLINE,
        DeleteClusterResource("A"),
        CreateClusterResource("A", "GA"),
    ),
    "its checkpoint is deleted": (code("DELETE_REGISTRY_CHECKPOINT"),),
    "the quorum is lost": (QuorumChange("lost"),),
    "moved and changed": (AWAY, write(5, node="N2")),
}
RESTORED: dict[str, Part] = {
    "then restored": (RestoreClusterDatabase(PATH, "N1"),),
    "then restored by force": (RestoreClusterDatabase(PATH, "N1", force=True),),
    "then restored by force and online": (
        RestoreClusterDatabase(PATH, "N1", force=True),
        write(8),
        ONLINE,
    ),
    "then restored from nowhere": (RestoreClusterDatabase("D:\\z", "N1", force=True),),
    "then restored on the other node": (RestoreClusterDatabase(PATH, "N2", force=True), ONLINE),
    "then restored after a crash, and joined": (
        CRASH,
        RestoreClusterDatabase(PATH, "N2"),
        JOIN,
    ),
}

BACKUP = Topic(
    "backup",
    "Backing up and restoring the cluster database",
    frozenset({RuleID.IN_BACKUP, RuleID.RESTORE_DATABASE, RuleID.DELETED_WITH_RESOURCE}),
    (AmbiguityID.A35, AmbiguityID.A36),
    {
        "root": start(resource("A", "GA", ROOT), keys={ROOT: ("v",)}, backups=(PATH,)),
        "both": start(
            resource("A", "GA", ROOT, boxes=(BOX,)),
            keys={ROOT: ("v",)},
            boxes=(BOX,),
            backups=(PATH,),
        ),
    },
    (
        *some(combined("root", BEFORE_BACKUP, SAVED, BETWEEN, RESTORED), 2),
        *combined("both", BEFORE_BACKUP, SAVED, RESTORED),
    ),
)


DELETE = DeleteClusterResource("A")
CREATE = CreateClusterResource("A", "GA")
ADD = code("ADD_REGISTRY_CHECKPOINT")

BEFORE_DELETION: dict[str, Part] = {
    "offline": (),
    "online": (ONLINE,),
    "coming online": (ARRIVING,),
    "going offline": (ONLINE, LEAVING),
    "offline again": (ONLINE, write(), OFFLINE),
    "failed": (ONLINE, write(), FAILED),
    "backed up": (BackupClusterDatabase("D:\\b"),),
    "its node is down": (CRASH,),
}
DELETED: dict[str, Part] = {
    "deleted": (DELETE,),
    "its checkpoint is deleted": (code("DELETE_REGISTRY_CHECKPOINT"),),
    "its checkpoint and then it is deleted": (code("DELETE_REGISTRY_CHECKPOINT"), DELETE),
    "stopped and deleted": (OFFLINE, DELETE),
}
AFTER: dict[str, Part] = {
    "deleted again": (DELETE,),
    "asked for": (ONLINE, OFFLINE, FAIL),
    "created": (CREATE,),
    "created and given the root": (CREATE, ADD, ONLINE),
    "created elsewhere": (CreateClusterResource("A", "GZ"),),
    "moved": (AWAY,),
    "after a crash": (CRASH, JOIN),
    "after a restored backup": (RestoreClusterDatabase("D:\\b", "N1", force=True), ONLINE),
    "changed and offline": (write(6), OFFLINE),
}

DELETION = Topic(
    "deletion",
    "Deleting resources and checkpoints",
    frozenset(
        {
            RuleID.DELETED_WITH_RESOURCE,
            RuleID.DELETE_STATES,
            RuleID.DELETE_REGISTRY,
            RuleID.RESTORE_DATABASE,
        }
    ),
    (AmbiguityID.A32, AmbiguityID.A33, AmbiguityID.A42),
    {"root": start(resource("A", "GA", ROOT))},
    (
        *combined("root", BEFORE_DELETION, DELETED),
        *some(combined("root", BEFORE_DELETION, DELETED, AFTER), 2),
    ),
)
