"""Ambiguities about copies: when one is taken and of what, and what a restore makes of it.

The one subtle fact: no document says how soon a change reaches the stored copy. Nearly every
question here comes from that gap, because a delay leaves room for events in between.

The one subtle fact: a failure is logged for one key at a time (event 1024), so a restore is not
one act but one per checkpoint, and the documents say nothing about their order.
"""

from clusckpt_spec.ambiguities.record import Ambiguity, AmbiguityID, Choice, Scope

__all__ = ["CAPTURE_AMBIGUITIES", "RESTORE_AMBIGUITIES"]


CAPTURE_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A1,
        question="Must a change made while online be captured, and how soon?",
        evidence=(
            'MsCS "Checkpointing" says whenever anything changes, without exception; KB174070 '
            'says "ensures"; [MS-CMRP] 3.1.4.3.1.21 says MAY detect and SHOULD monitor; the log in '
            'KB897666 shows captures "due to timer".'
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("immediate", "The capture is part of the change: no event comes in between."),
            Choice(
                "eventual",
                "A timer captures later, and one capture may serve many changes. It may read the "
                "tree first and store that snapshot later, with one snapshot in flight per root.",
            ),
            Choice("optional", "After the first stored copy, no further capture has to come."),
        ),
        stance=(
            "A change is captured at some later time while the resource stays online; a crash "
            "before that may lose it."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A2,
        question="Are the checkpoints of a resource saved when it is taken offline in order?",
        evidence=(
            "KB174070 says so; so does a report on sqlserver-help.com (2015). MsCS "
            '"Checkpointing" and [MS-CMRP] do not mention it.'
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("not-saved", "Going offline captures nothing."),
            Choice("saved", "An orderly offline captures every root once more."),
        ),
        stance="An orderly offline saves; a crash or a terminated resource does not.",
    ),
    Ambiguity(
        id=AmbiguityID.A3,
        question="What becomes of a change made while the resource is between online and offline?",
        evidence=(
            'MsCS "Checkpointing" speaks of online and offline only; no document mentions '
            "OnlinePending or OfflinePending."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("overwritten", "Such a change counts as an offline one."),
            Choice("captured", "Such a change counts as an online one."),
            Choice("either", "Such a change may be captured or not."),
        ),
        stance="Unspecified: both fates are allowed.",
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
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("at-add", "The add captures, in every state of the resource."),
            Choice("at-first-online", "The first online after the add captures."),
            Choice("on-change-only", "Only the first change while online captures."),
        ),
        stance=(
            "The add captures from the node that executes it, in every state; which node that is "
            "when the caller names another one is unspecified."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A5,
        question=(
            "When a checkpoint is added while the resource is offline, is the local tree, however "
            "stale or edited, what the next online restores?"
        ),
        evidence=(
            "No document says so. It follows from KB174070 (capture at add) and MsCS "
            '"Checkpointing" (overwritten at online), and explains why KB912397 and '
            "sqldbadiaries.com (2010) remove a checkpoint and add it again."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("local-tree-captured", "The local tree becomes the stored copy at the add."),
            Choice("nothing-captured", "An add while offline captures nothing until online."),
        ),
        stance="Say it openly: the local tree is captured, and the next online restores it.",
    ),
    Ambiguity(
        id=AmbiguityID.A24,
        question=(
            "Does a restore for one resource make an online resource capture that has the same "
            "key under a root?"
        ),
        evidence=(
            'MsCS "Checkpointing" says whenever anything changes; the page of '
            "RegNotifyChangeKeyValue says that it does not see what RegRestoreKey changes. That "
            "the Cluster service uses these two is inferred."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("recaptured", "The restore counts as a change: the online resource captures."),
            Choice("not-recaptured", "The restore does not count as a change."),
            Choice("either", "The online resource may capture or not."),
        ),
        stance="Unspecified: both are allowed.",
    ),
    Ambiguity(
        id=AmbiguityID.A28,
        question=(
            "After a failed restore that was survived, does the next change capture the local tree "
            "over the good stored copy?"
        ),
        evidence=(
            'No document says. Read to the letter, MsCS "Checkpointing" and KB174070 capture '
            "every change while online, whatever happened before."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("captured-over", "The next capture replaces the good stored copy."),
            Choice("good-copy-kept", "No capture takes place until a restore has succeeded."),
        ),
        stance="The capture takes place; report it as a hazard.",
    ),
    Ambiguity(
        id=AmbiguityID.A29,
        question="Does a change made while the resource is failed count as offline or as online?",
        evidence=(
            'MsCS "Checkpointing" speaks of online and offline only; a Microsoft blog (suhde, '
            "2009) reports that edits made in the failed state are overwritten."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("like-offline", "It is not captured, and the next online overwrites it."),
            Choice("like-online", "It is captured like a change while online."),
        ),
        stance="Failed is treated like offline.",
    ),
    Ambiguity(
        id=AmbiguityID.A33,
        question="What becomes of the stored copy when a checkpoint is deleted while online?",
        evidence=(
            "The page of the delete code sets no condition on the state of the resource and "
            "mentions only the list."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("dropped", "Capture stops and the stored copy is dropped at once."),
            Choice("kept-until-offline", "The stored copy stays until the resource is offline."),
        ),
        stance="Capture stops and the stored copy is dropped.",
    ),
    Ambiguity(
        id=AmbiguityID.A40,
        question="Is a capture atomic against writes that happen at the same time?",
        evidence="No document says anything about it.",
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("may-mix", "A stored copy may hold some of the concurrent writes only."),
            Choice("atomic", "A stored copy is the tree of one moment."),
        ),
        stance="Not specified: a stored copy may mix moments.",
    ),
    Ambiguity(
        id=AmbiguityID.A44,
        question="Which word of [MS-CMRP] holds for capture on change, the MAY or the SHOULD?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.21, 3.1.4.3.1.28 and 3.1.4.3.1.29 have both in one paragraph: MAY "
            "detect changes, SHOULD monitor changes."
        ),
        scope=Scope.WORDING,
        choices=(
            Choice("should-dominates", "The SHOULD holds and the MAY adds nothing."),
            Choice("may-dominates", "The MAY holds and the SHOULD is advice."),
        ),
        stance="The SHOULD dominates; what a server then does is chosen in A1.",
    ),
    Ambiguity(
        id=AmbiguityID.A45,
        question=(
            "After a checkpointed root is deleted and made anew while its resource is online, is "
            "the new key followed?"
        ),
        evidence=(
            'Read to the letter, MsCS "Checkpointing", KB174070 and [MS-CMRP] capture whatever '
            "changes on the tree. A public lab (knandu/control-plane-experiment, docs/day-05.6.md, "
            '"Checkpoint semantics (probe)") measured that nothing written to the new key is '
            "captured, neither after seconds nor by an orderly move. Where the root stays away, "
            "KB897666 shows saves that fail again and again: both fit a service that holds the key "
            "and not its path. That a deletion of a key above the root counts, and a restore for "
            "another resource does not, is inferred."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("followed", "It is: a change of the new key is captured like any other."),
            Choice(
                "not-followed",
                "It is not: until the resource has been offline, its last good copy stays.",
            ),
            Choice("either", "The new key may be captured or not, each time."),
        ),
        stance="Followed, as every change is captured; Windows was seen not to follow it.",
    ),
)
"""The ambiguities about capture, in order of their numbers."""


RESTORE_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A22,
        question="May the roots of one resource lie within each other, and which is restored last?",
        evidence=(
            "No document mentions it; the check for duplicates names only the specified key."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("allowed-any-order", "They may, and they are restored in any order."),
            Choice("refused", "Adding a root within or above another one fails."),
        ),
        stance=(
            "Allowed, in any order: where the stored copies differ, the keys in common may end "
            "up as either."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A23,
        question="May two resources have a checkpoint of the same key?",
        evidence=(
            'MsCS "Checkpointing" warns of instances on different nodes and prohibits nothing; '
            "[MS-CMRP] 3.1.1.1.1.1 compares paths within a given resource. Microsoft's own "
            "guidance for SQL Server key management adds one key to every instance."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("allowed", "They may; the last restore wins, and each online one captures."),
            Choice("refused", "The second add fails."),
        ),
        stance="Allowed: the last restore wins, and each online resource captures for itself.",
    ),
    Ambiguity(
        id=AmbiguityID.A25,
        question="Does a failed restore keep the resource from coming online?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.21: MUST restore prior to bringing online. Events 1024 and 1121: "
            '"may not function correctly". KB188674: event 1024 "can be ignored"; KB316772 and '
            "KB310327 report the event without a failed online."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("fatal", "The online fails."),
            Choice("logged-and-survived", "An event is logged and the local tree is used."),
        ),
        stance="Windows logs the event and goes online with the local tree, against the MUST.",
    ),
    Ambiguity(
        id=AmbiguityID.A26,
        question="When one of several restores fails, are the others still made?",
        evidence="Not documented; the text of event 1024 names one key.",
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("independent", "Each checkpoint is restored or fails for itself."),
            Choice("all-or-nothing", "After one failure no tree is left restored."),
        ),
        stance="Each checkpoint for itself.",
    ),
    Ambiguity(
        id=AmbiguityID.A27,
        question="Does a resource come online when a checkpoint is listed but its copy is missing?",
        evidence=(
            "The procedure of KB278464 deletes the checkpoint files and relies on online; the "
            "Cluster Server Recovery Utility exists to make lost files anew. Both are weak."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("online-without-overwrite", "It does, and the local tree is left as it is."),
            Choice("fatal", "The online fails."),
        ),
        stance="The online proceeds and overwrites nothing.",
    ),
    Ambiguity(
        id=AmbiguityID.A30,
        question="When an offline resource moves, is anything restored on the new node at once?",
        evidence=(
            'MsCS "Checkpointing": "before the resource is brought online". No document mentions '
            "a resource that stays offline."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("not-until-online", "Nothing is restored before the next online."),
            Choice("at-move", "The move itself restores."),
        ),
        stance="Nothing is restored until the resource is brought online.",
    ),
    Ambiguity(
        id=AmbiguityID.A31,
        question="Do nodes that do not host the resource receive its trees?",
        evidence=(
            'KB174070: "replicated to all nodes"; KB278464: "then copied to the other node". MsCS '
            '"Checkpointing" restores on the new node before online; sqldbadiaries.com (2010) '
            "saw the other nodes stale."
        ),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("at-online", "A node receives a tree only when it is to host the resource."),
            Choice("eager", "Every possible owner receives a tree when it is captured."),
        ),
        stance="Only at online; until then the other nodes are stale, and the KB words are loose.",
    ),
)
"""The ambiguities about restore, in order of their numbers."""
