"""What to say of each cause: what happened, by which rule, and how it does not happen again."""

from dataclasses import dataclass
from typing import Final

from clusckpt.design.explain.timelines import Cause
from clusckpt_spec.register import RuleID

SAVED_COPIES: Final = (
    "The cluster keeps a saved copy of some registry keys of a service (a “checkpoint”). It renews "
    "the copy when something in them changes while the service is running. Each time before it "
    "starts the service, on whichever node, it writes the copy over what is in the registry there."
)
"""The one thing to know; everything else that is said builds on it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Saying:
    """What is said of a cause; `short` is for a list of several.

    `good` is where the good value is, if that does not depend on what happened.
    """

    short: str
    happened: str
    rule: RuleID
    avoid: str
    ask: str
    good: str = ""


SPOILT: Final = Saying(
    short="a wrong value was saved while the service was running",
    happened=(
        "A wrong value came into the setting while the service was running, and the cluster saved "
        "it. Nobody notices that before the next start, which may be weeks later. Since then every "
        "start puts the wrong value back, over any correction that is made while the service is "
        "stopped."
    ),
    rule=RuleID.OFFLINE_OVERWRITTEN,
    avoid=(
        "After a change of settings that count only at a start, restart the service at a planned "
        "time, soon. Then a mistake shows while you still know what you changed."
    ),
    ask=(
        "What exactly does the setting say now, letter by letter? A forgotten semicolon or a space "
        "at its end is enough."
    ),
    good=(
        "You know what it should be. A node on which the service has not been started since the "
        "mistake has the value from before, and so has a backup of the system state from that time."
    ),
)
"""As `CHANGED_WHILE_STOPPED`, of a service that does not run with what is saved."""

STARTUP_TYPE: Final = Saying(
    short="the startup type of the service was saved while the service was running",
    happened=(
        "Somebody or something disabled the service while it was running, and the cluster saved "
        "that with its other settings. Every attempt to start it writes “Disabled” back first. "
        "This can only be so if the whole registry key of the service is on the list of what the "
        "cluster saves. That is too much, because the startup type is in it."
    ),
    rule=RuleID.OFFLINE_OVERWRITTEN,
    avoid=(
        "Never put the root key of a service on the list, only keys below it. Stop clustered "
        "services with the tools of the cluster, and do not disable them."
    ),
    ask="Which keys of this service are on the list? Did anybody disable it while it was running?",
    good="It is known: a clustered service has the startup type Manual.",
)
"""As `SPOILT`, of the one setting whose good value is the same everywhere."""

SAYINGS: Final[dict[Cause, Saying]] = {
    Cause.NOT_YET_THERE: Saying(
        short="all is well, and the other node gets the setting when the service starts there",
        happened=(
            "Nothing is broken. The other node still shows what it had when the service last ran "
            "there. It gets the new setting at the moment when the service starts there."
        ),
        rule=RuleID.RESTORE_BEFORE_ONLINE,
        avoid="Read and change settings only on the node where the service is running.",
        ask=("On which node is the service running, and has it run on the other one since then?"),
        good="On the node where the service is running.",
    ),
    Cause.CHANGED_WHILE_STOPPED: Saying(
        short="the setting was changed while the service was stopped",
        happened=(
            "The setting was changed while the service was stopped. The cluster does not notice "
            "that. When it started the service, it wrote its own saved copy over the change, with "
            "the old value."
        ),
        rule=RuleID.OFFLINE_OVERWRITTEN,
        avoid=(
            "Change settings of a clustered service while it is running, on the node where it is "
            "running. Restart it afterwards if need be."
        ),
        ask="Was the service stopped when the setting was changed, and on which node was that?",
    ),
    Cause.STARTED_OUTSIDE: Saying(
        short="after the change the service was started by hand, and not by the cluster",
        happened=(
            "The setting was changed while the cluster had the service as stopped, and then the "
            "service was started by hand. So it worked for a time. When the cluster itself started "
            "the service, it wrote its saved copy over the change."
        ),
        rule=RuleID.OFFLINE_OVERWRITTEN,
        avoid="Start and stop a clustered service with the tools of the cluster only.",
        ask="How was the service started after the change: by the cluster, or by hand?",
    ),
    Cause.NOT_LISTED: Saying(
        short="the key of the setting is not on the list of those that follow the service",
        happened=(
            "The setting does not follow the service: each node keeps its own. Only registry keys "
            "that are on a list of the cluster are carried along, and this one is not on it."
        ),
        rule=RuleID.KB_CAPTURE_AT_ADD,
        avoid=(
            "After each update, each new node and each new instance, compare the list with the "
            "keys that the service uses, and test a failover."
        ),
        ask="Is the key of the setting on the list that Get-ClusterCheckpoint shows?",
    ),
    Cause.NOT_PUT_BACK: Saying(
        short="the saved copy could not be written on a node",
        happened=(
            "The cluster has a saved copy, but could not write it into the registry of the node: a "
            "program holds the key open there, or the cluster may not write it. So the service "
            "started with what the node had."
        ),
        rule=RuleID.RESTORE_BEFORE_ONLINE,
        avoid=(
            "Watch the System log for the events 1024 and 1121, and close the registry editor "
            "before a failover."
        ),
        ask="Does the System log of the node have an event 1024 or 1121 from that time?",
    ),
    Cause.MADE_ANEW: Saying(
        short="a script deleted the key and made it anew while the service was running",
        happened=(
            "The key was deleted and made anew while the service was running. New-Item -Force in a "
            "script does that, without a word. The cluster goes on watching the key that is gone, "
            "so that nothing is saved that was written after that."
        ),
        rule=RuleID.ROOT_DELETED,
        avoid=(
            "In scripts, set values with Set-ItemProperty, and never use New-Item -Force on a key "
            "that exists."
        ),
        ask="Which script or tool writes the setting, and does it use New-Item -Force?",
    ),
    Cause.NOT_SAVED_YET: Saying(
        short="the node failed before the cluster had saved the change",
        happened=(
            "The node failed right after the change. The cluster saves changes some seconds late, "
            "so that it had no copy of this one, and the other node got the value before it."
        ),
        rule=RuleID.CAPTURE_ONLINE,
        avoid="After a change, wait a minute before you test a failover by a crash.",
        ask="How long before the crash was the setting changed?",
    ),
    Cause.BOUND: Saying(
        short="the value is of use on one computer only, and is carried to the other all the same",
        happened=(
            "What is stored there is of use only on the computer that made it, like a secret that "
            "is locked to a machine. The cluster carries it to the other node all the same, over "
            "the one that is of use there. So each repair lasts until the next move."
        ),
        rule=RuleID.RESTORE_BEFORE_ONLINE,
        avoid="Let only such settings follow a service that mean the same on every node.",
        ask="Is the key with the secret on the list, and do you have its backup file and password?",
        good=(
            "In the backup file of the secret. What the nodes have is of use on one of them only."
        ),
    ),
    Cause.CHANGED_ELSEWHERE: Saying(
        short="the setting was changed on a node where the service was not running",
        happened=(
            "The setting was changed on a node where the service was not. The cluster watches only "
            "the node where it runs, and writes its saved copy over what another node has as soon "
            "as the service comes there."
        ),
        rule=RuleID.RESTORE_BEFORE_ONLINE,
        avoid=(
            "Change settings only on the node where the service is running. After an update of "
            "another node, move the service there and look at them."
        ),
        ask="On which node was the service running when the setting was changed?",
    ),
    Cause.RESOURCE_ANEW: Saying(
        short="the resource was deleted and created again, without its list of keys",
        happened=(
            "The list of keys that follow a service belongs to its resource, and was deleted with "
            "it. The new resource has none, so each node keeps its own settings."
        ),
        rule=RuleID.DELETED_WITH_RESOURCE,
        avoid="Write down what Get-ClusterCheckpoint shows before you delete a resource.",
        ask="Does Get-ClusterCheckpoint show any key for the new resource?",
    ),
    Cause.OLD_BACKUP: Saying(
        short="a backup of the cluster brought an older saved copy back",
        happened=(
            "A backup of the cluster has the saved copies of its day. They came back with it, and "
            "the next start wrote them over all that was changed since."
        ),
        rule=RuleID.IN_BACKUP,
        avoid="Back the cluster up after changes, and export the keys before you restore it.",
        ask="Is the backup older than the change?",
    ),
    Cause.COPY_LOST: Saying(
        short="the file with the saved copy was lost from the quorum",
        happened=(
            "The key is on the list, but its saved copy was a file of the quorum, and is gone. So "
            "the cluster has nothing to write, and the service finds whatever the node has."
        ),
        rule=RuleID.RESTORE_BEFORE_ONLINE,
        avoid=(
            "Back the cluster up before work on the quorum. Never delete the folder of the cluster "
            "there, whatever an old article says: the cluster may not work afterwards."
        ),
        ask="On which node did the service last run well?",
    ),
    Cause.OTHER_VIEW: Saying(
        short="a 32-bit program has its settings under another key than the one on the list",
        happened=(
            "What a 32-bit program writes to SOFTWARE is kept under SOFTWARE\\Wow6432Node. If the "
            "list names the key without that, the cluster carries a key that the program does not "
            "use. Below, the key of the setting is the one under Wow6432Node."
        ),
        rule=RuleID.ADD_REGISTRY_32BIT,
        avoid="Look up the key in the registry editor before you list it, and test a failover.",
        ask="Is the setting under SOFTWARE\\Wow6432Node, and does the list name that key?",
    ),
    Cause.SHARED: Saying(
        short="another service has its settings under the same registry key",
        happened=(
            "Two services have settings under the same registry key. When the other one came to "
            "this node, the cluster wrote the saved copy of that one over the key, also for the "
            "service that was running here."
        ),
        rule=RuleID.INSTANCES,
        avoid="Give each service a registry key of its own, or keep the two on different nodes.",
        ask="Which other service came to this node right before?",
    ),
}
