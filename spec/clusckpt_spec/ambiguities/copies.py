"""Ambiguities about capture and restore.

No document says how soon a change reaches the stored copy. Most of these questions follow from that
gap, because other events can happen during a delay.

A restore failure is logged for one key at a time (event 1024), so each checkpoint is restored
separately. The documents do not give the order.
"""

from clusckpt_spec.ambiguities.record import Ambiguity, AmbiguityID, Choice, Scope

__all__ = ["CAPTURE_AMBIGUITIES", "RESTORE_AMBIGUITIES"]


CAPTURE_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A1,
        question="Must a change made while online be captured, and how soon?",
        evidence=(
            'MsCS "Checkpointing" says "Whenever anything changes", with no exceptions; KB174070 '
            'says "ensures"; [MS-CMRP] 3.1.4.3.1.21 says MAY detect and SHOULD monitor; the log '
            'in KB897666 shows captures "due to timer".'
        ),
        sources=("mscs-checkpointing", "kb174070", "ms-cmrp-3-1-4-3-1-21", "kb897666"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "immediate",
                "Capture is synchronous: no event occurs between the change and its capture.",
            ),
            Choice(
                "eventual",
                (
                    "A timer triggers the capture later, and one capture may cover several "
                    "changes. The service may take a snapshot first and store it later, with at "
                    "most one pending snapshot per root."
                ),
            ),
            Choice("optional", "After the first stored copy, further captures are optional."),
        ),
        stance=(
            "A change is captured at some later time while the resource stays online; a crash "
            "before that may lose it."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A2,
        question="Does an orderly offline save the resource's checkpoints?",
        evidence=(
            "Only KB174070 says so. A post on sqlserver-help.com (2015) says that values are saved "
            'into the registry at offline, not into the checkpoint. MsCS "Checkpointing" and '
            "[MS-CMRP] do not mention it."
        ),
        sources=("kb174070", "blog-sqlserver-help", "mscs-checkpointing", "ms-cmrp"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("not-saved", "Going offline captures nothing."),
            Choice(
                "saved", "An orderly offline captures every root and key container a final time."
            ),
        ),
        stance="An orderly offline saves the checkpoints. A crash or termination does not.",
    ),
    Ambiguity(
        id=AmbiguityID.A3,
        question=(
            "What happens to a change made while the resource is OnlinePending or OfflinePending?"
        ),
        evidence=(
            'MsCS "Checkpointing" covers only the online and offline states; no document mentions '
            "OnlinePending or OfflinePending."
        ),
        sources=("mscs-checkpointing",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "overwritten",
                "It is treated as a change made while offline. So is data from a nested root that "
                "is removed, or loses its copy, before the resource is online.",
            ),
            Choice("captured", "It is treated as a change made while online."),
            Choice("either", "It may or may not be captured."),
        ),
        stance="Unspecified: both outcomes are allowed.",
    ),
    Ambiguity(
        id=AmbiguityID.A4,
        question="When is the first stored copy of a new checkpoint taken?",
        evidence=(
            "KB174070: the specified key is checkpointed when it is specified. [MS-CMRP] "
            '3.1.4.3.1.21 says "take another checkpoint", so a first one exists. MsCS '
            '"Checkpointing" is silent. A call may also be sent to a node that does not host the '
            "resource."
        ),
        sources=("kb174070", "ms-cmrp-3-1-4-3-1-21", "mscs-checkpointing"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("at-add", "When the checkpoint is added, in any resource state."),
            Choice("at-first-online", "When the resource next comes online."),
            Choice("on-change-only", "On the first change while the resource is online."),
        ),
        stance=(
            "Adding a checkpoint captures the tree of the node that executes the call, in any "
            "resource state. If the caller names a node other than the owner, the executing node "
            "is unspecified."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A5,
        question=(
            "If a checkpoint is added while the resource is offline, does the local tree become "
            "the stored copy, even if it is stale or edited?"
        ),
        evidence=(
            "No document states this. It follows from KB174070 (capture at add) and MsCS "
            '"Checkpointing" (overwritten at online), and explains why KB912397 and '
            "sqldbadiaries.com (2010) remove a checkpoint and add it again."
        ),
        sources=("kb174070", "mscs-checkpointing", "kb912397", "blog-sqldbadiaries"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "local-tree-captured",
                "The local tree becomes the stored copy when the checkpoint is added.",
            ),
            Choice("nothing-captured", "Nothing is captured until the resource comes online."),
        ),
        stance="The local tree is captured, and is restored when the resource next comes online.",
    ),
    Ambiguity(
        id=AmbiguityID.A24,
        question=(
            "Does a restore for one resource trigger a capture for another online resource whose "
            "root covers the same key?"
        ),
        evidence=(
            'MsCS "Checkpointing" says "Whenever anything changes"; the RegNotifyChangeKeyValue '
            "page says that it does not detect changes made by RegRestoreKey. That the Cluster "
            "service uses these two functions is inferred."
        ),
        sources=("mscs-checkpointing", "api-reg-notify-change-key-value"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "recaptured",
                "The restore counts as a change and is captured for the online resource.",
            ),
            Choice("not-recaptured", "The restore does not count as a change."),
            Choice("either", "The change may or may not be captured for the online resource."),
        ),
        stance="Unspecified: both are allowed.",
    ),
    Ambiguity(
        id=AmbiguityID.A28,
        question=(
            "If a resource comes online after a failed restore, does the next change overwrite "
            "the good stored copy with the local tree?"
        ),
        evidence=(
            'Not documented. Taken literally, MsCS "Checkpointing" and KB174070 require every '
            "change while online to be captured, regardless of earlier failures."
        ),
        sources=("mscs-checkpointing", "kb174070"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("captured-over", "The next capture replaces the good stored copy."),
            Choice("good-copy-kept", "No capture takes place until a restore has succeeded."),
        ),
        stance="The capture takes place, and is reported as a hazard.",
    ),
    Ambiguity(
        id=AmbiguityID.A29,
        question="Does a change made while the resource is failed count as offline or as online?",
        evidence=(
            'MsCS "Checkpointing" covers only the online and offline states; a Microsoft blog '
            "(suhde, 2009) reports that edits made in the failed state are overwritten."
        ),
        sources=("mscs-checkpointing", "blog-suhde"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "like-offline",
                "It is not captured, and is overwritten when the resource next comes online.",
            ),
            Choice("like-online", "It is captured like a change while online."),
        ),
        stance="Failed is treated like offline.",
    ),
    Ambiguity(
        id=AmbiguityID.A33,
        question=(
            "What happens to the stored copy when a checkpoint is deleted while the resource is "
            "online?"
        ),
        evidence=(
            "The reference page for the delete code requires no particular resource state and "
            "mentions only the checkpoint list."
        ),
        sources=("mscs-delete-registry",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("dropped", "Capture stops and the stored copy is deleted immediately."),
            Choice("kept-until-offline", "The stored copy stays until the resource is offline."),
        ),
        stance="Capture stops and the stored copy is deleted.",
    ),
    Ambiguity(
        id=AmbiguityID.A40,
        question="Is a capture atomic with respect to concurrent writes?",
        evidence=(
            '"Checkpointing", rule 1: the service "stores a copy of the tree". US patent 6,360,331 '
            "describes a snapshot of the subtree. Neither says when a delayed capture runs, or "
            "that several roots are captured together."
        ),
        sources=("mscs-checkpointing", "patent-6360331"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "may-mix",
                "A capture may run between two related writes, and each root is captured at a "
                "time of its own. The copy of one root is still a state that its tree had: it "
                "never has a later write without an earlier one.",
            ),
            Choice("atomic", "A stored copy is a point-in-time snapshot of the tree."),
        ),
        stance=(
            "The stored copies of different roots may be from different points in time. A copy of "
            "one root that mixes two points in time is not a copy of the tree, and violates under "
            "both choices."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A44,
        question="Which [MS-CMRP] requirement level applies to capture on change, MAY or SHOULD?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.21, 3.1.4.3.1.28 and 3.1.4.3.1.29 have both in one paragraph: MAY "
            "detect changes, SHOULD monitor changes."
        ),
        sources=("ms-cmrp-3-1-4-3-1-21", "ms-cmrp-3-1-4-3-1-28", "ms-cmrp-3-1-4-3-1-29"),
        scope=Scope.WORDING,
        choices=(
            Choice("should-dominates", "SHOULD applies, and MAY adds nothing."),
            Choice("may-dominates", "MAY applies, and SHOULD is only advice."),
        ),
        stance="SHOULD takes precedence. A1 determines the resulting behaviour.",
    ),
    Ambiguity(
        id=AmbiguityID.A45,
        question=(
            "If a root is deleted and recreated while its resource is online, is the new key "
            "monitored?"
        ),
        evidence=(
            'Taken literally, MsCS "Checkpointing", KB174070 and [MS-CMRP] capture every change '
            "to the tree. A published experiment (knandu/control-plane-experiment, "
            'docs/day-05.6.md, "Checkpoint semantics (probe)") found that writes to the new key '
            "were not captured, either after several seconds or by an orderly move. KB897666 "
            "shows saves that fail repeatedly with status 1018, from which it is inferred that a "
            "root was deleted and not recreated. Both results are consistent with a service "
            "that monitors an open key handle rather than a path. It is inferred that deleting an "
            "ancestor of the root has the same effect, and that a restore for another resource "
            "does not."
        ),
        sources=("mscs-checkpointing", "kb174070", "ms-cmrp", "knandu-experiment", "kb897666"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("followed", "Yes: changes to the new key are captured like any other."),
            Choice(
                "not-followed",
                "No: the last good copy is kept until the resource has been offline.",
            ),
            Choice("either", "Each change to the new key may or may not be captured."),
        ),
        stance=(
            "Monitored, because every change is captured. A published experiment found that "
            "Windows does not monitor it."
        ),
    ),
)
"""The ambiguities about capture, in order of their numbers."""


RESTORE_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A22,
        question="Can the roots of one resource be nested, and in which order are they restored?",
        evidence="Not documented. The documented duplicate check covers only the specified key.",
        sources=("mscs-add-registry",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("allowed-any-order", "Yes, and they are restored in any order."),
            Choice("refused", "No: adding a descendant or ancestor of an existing root fails."),
        ),
        stance=(
            "Allowed, in any order. If the stored copies differ, a shared key can end up with the "
            "contents of either."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A23,
        question="Can two resources checkpoint the same key?",
        evidence=(
            'MsCS "Checkpointing" warns of instances on different nodes and prohibits nothing; '
            "[MS-CMRP] 3.1.1.1.1.1 compares paths within a given resource. Microsoft's "
            "guide to SQL Server key management adds a machine-wide key to one instance. That a "
            "second instance can add the same key is inferred."
        ),
        sources=("mscs-checkpointing", "ms-cmrp-3-1-1-1-1-1", "sql-key-management"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "allowed",
                "Yes: the last restore wins, and the key is captured for each online resource.",
            ),
            Choice("refused", "The second add fails."),
        ),
        stance=(
            "Allowed: the last restore wins, and the key is captured separately for each online "
            "resource."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A25,
        question="Does a failed restore prevent the resource from coming online?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.21: MUST restore prior to bringing online. Events 1024 and 1121: "
            '"may not function correctly". KB188674: event 1024 "can be ignored"; KB316772 and '
            "KB310327 report the event but no failure to come online."
        ),
        sources=("ms-cmrp-3-1-4-3-1-21", "system-events", "kb188674", "kb316772", "kb310327"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("fatal", "The resource fails to come online."),
            Choice("logged-and-survived", "An event is logged and the local tree is used."),
        ),
        stance=(
            "According to published reports, Windows logs the event and brings the resource "
            "online with the local tree, contrary to the MUST."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A26,
        question="If one restore fails, are the resource's other checkpoints still restored?",
        evidence="Not documented; the text of event 1024 names one key.",
        sources=("system-events",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("independent", "Each restore succeeds or fails independently."),
            Choice("all-or-nothing", "If one restore fails, none takes effect."),
        ),
        stance="Each checkpoint is restored independently.",
    ),
    Ambiguity(
        id=AmbiguityID.A27,
        question=(
            "Does a resource come online when a checkpoint is listed but its stored copy is "
            "missing?"
        ),
        evidence=(
            "The procedure in KB278464 deletes the checkpoint files and expects the resources to "
            "come online. The Cluster Server Recovery Utility exists to recreate lost checkpoint "
            "files. Both are weak evidence."
        ),
        sources=("kb278464", "recovery-utility"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("online-without-overwrite", "Yes, and the local tree is unchanged."),
            Choice("fatal", "The resource fails to come online."),
        ),
        stance="The resource comes online, and nothing is overwritten.",
    ),
    Ambiguity(
        id=AmbiguityID.A30,
        question=(
            "When an offline resource moves, is anything restored on the new node immediately?"
        ),
        evidence=(
            'MsCS "Checkpointing": "before the resource is brought online". No document mentions '
            "a resource that stays offline."
        ),
        sources=("mscs-checkpointing",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("not-until-online", "Nothing is restored until the resource next comes online."),
            Choice("at-move", "The trees are restored as part of the move."),
        ),
        stance="Nothing is restored until the resource is brought online.",
    ),
    Ambiguity(
        id=AmbiguityID.A31,
        question="Do nodes that do not host the resource receive its trees?",
        evidence=(
            'KB174070: "replicated to all nodes"; KB278464: "then copied to the other node". MsCS '
            '"Checkpointing" restores on the new node before online; sqldbadiaries.com (2010) '
            "found stale data on the other nodes."
        ),
        sources=("kb174070", "kb278464", "mscs-checkpointing", "blog-sqldbadiaries"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "at-online",
                "A node receives a tree only when the resource is about to come online there.",
            ),
            Choice("eager", "Every possible owner receives a tree when it is captured."),
        ),
        stance=(
            "Only when the resource comes online there. Until then, other nodes have stale data; "
            "the KB wording is imprecise."
        ),
    ),
)
"""The ambiguities about restore, in order of their numbers."""
