"""The modelled causes: what each requires, what counts as evidence, and how to describe it."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from clusckpt.explain.facts import Facts, Then
from clusckpt_model.logs.times import CAPTURE_SECONDS
from clusckpt_spec.register import RuleID


class Cause(StrEnum):
    """Why a setting is wrong. The values appear in JSON output and must not change."""

    PASSIVE_NODE = "not yet there"
    OFFLINE_EDIT = "changed while stopped"
    STARTED_OUTSIDE = "started outside"
    PASSIVE_EDIT = "changed elsewhere"
    NOT_LISTED = "not listed"
    RESTORE_FAILED = "not put back"
    RECREATED = "made anew"
    CRASH = "not saved yet"
    MACHINE_BOUND = "bound"
    SHARED_KEY = "shared"


@dataclass(frozen=True, slots=True)
class Hypothesis:
    """A cause is possible only if the facts agree with `requires`, and named only on `evidence`."""

    requires: Facts
    evidence: Callable[[Facts], object]
    rule: RuleID
    summary: str
    effect: str
    avoid: str


HOW_CHECKPOINTS_WORK: Final = (
    "The cluster keeps a stored copy (a checkpoint) of some registry keys of a resource. It "
    "updates the copy when a key changes on the owner node while the resource is online. Before "
    "each start, on any node, it writes the copy over that node's key."
)
_EDIT_ONLINE: Final = (
    "Change the settings of a clustered service while it is running, on the node that runs it. If "
    "a change needs a restart, restart at a planned time soon after, so that a mistake shows early."
)

HYPOTHESES: Final = {
    Cause.PASSIVE_NODE: Hypothesis(
        Facts(
            online=True,
            on_owner=True,
            listed=True,
            owner_right=True,
            restore_failed=False,
            recreated=False,
            crashed=False,
            started_outside=False,
            shared=False,
            stored_right=True,
            save_failed=False,
            all_right=False,
        ),
        lambda facts: facts.owner_right and (facts.online or not facts.stopped),
        RuleID.RESTORE_BEFORE_ONLINE,
        "A passive node still shows the old value, which is normal.",
        "Nothing is broken: that node is updated when the service fails over to it.",
        "Read and change settings only on the node where the service is running.",
    ),
    Cause.OFFLINE_EDIT: Hypothesis(
        Facts(online=False, on_owner=True, listed=True, started_outside=False, worked=False),
        lambda facts: facts.online is False,
        RuleID.OFFLINE_OVERWRITTEN,
        "The setting was changed while the service was stopped.",
        "The cluster does not capture such a change. When it started the service, it wrote its "
        "stored copy over the change.",
        _EDIT_ONLINE,
    ),
    Cause.STARTED_OUTSIDE: Hypothesis(
        Facts(online=False, on_owner=True, listed=True, started_outside=True),
        lambda facts: facts.started_outside,
        RuleID.OFFLINE_OVERWRITTEN,
        "The setting was changed offline, and the service was then started outside the cluster.",
        "It worked until the cluster started the service and restored its stored copy.",
        "Start and stop a clustered service only with the cluster tools.",
    ),
    Cause.PASSIVE_EDIT: Hypothesis(
        Facts(on_owner=False, listed=True),
        lambda facts: facts.on_owner is False,
        RuleID.RESTORE_BEFORE_ONLINE,
        "The setting was changed on a node that did not own the service.",
        "The cluster watches only the owner, and overwrites the key on another node when the "
        "service starts there.",
        _EDIT_ONLINE,
    ),
    Cause.NOT_LISTED: Hypothesis(
        Facts(listed=False, restore_failed=False),
        lambda facts: facts.listed is False,
        RuleID.KB_CAPTURE_AT_ADD,
        "The key is not on the checkpoint list.",
        "The setting does not follow the service, so each node keeps its own value.",
        "After each update, new node or new instance, compare the checkpoint list with the keys "
        "that the service uses, and test a failover.",
    ),
    Cause.RESTORE_FAILED: Hypothesis(
        Facts(online=True, on_owner=True, listed=True, restore_failed=True),
        lambda facts: facts.restore_failed,
        RuleID.RESTORE_BEFORE_ONLINE,
        "The cluster could not restore its stored copy on the new node.",
        "A program had the key open, or the cluster had no permission to write it. The service "
        "started with that node's local settings.",
        "Monitor events 1024 and 1121, and close the registry editor before a failover.",
    ),
    Cause.RECREATED: Hypothesis(
        Facts(online=True, on_owner=True, listed=True, recreated=True),
        lambda facts: facts.recreated,
        RuleID.ROOT_DELETED,
        "The key was deleted and recreated while the service was running.",
        "The cluster kept watching the deleted key, so it captured none of the later changes.",
        "In scripts, use Set-ItemProperty. Never use New-Item -Force on a key that exists.",
    ),
    Cause.CRASH: Hypothesis(
        Facts(online=True, on_owner=True, listed=True, crashed=True, worked=False),
        lambda facts: facts.crashed,
        RuleID.CAPTURE_ONLINE,
        "The node crashed before the cluster had captured the change.",
        "Captures lag by a few seconds, so the other node got the previous value.",
        f"After a change, wait {CAPTURE_SECONDS} seconds before you test a crash.",
    ),
    Cause.MACHINE_BOUND: Hypothesis(
        Facts(listed=True, alternates=True),
        lambda facts: facts.alternates,
        RuleID.RESTORE_BEFORE_ONLINE,
        "The key holds data that only one computer can use, such as an encrypted secret.",
        "Each move overwrites the node's own data with those of the other node.",
        "Checkpoint only settings that mean the same on every node.",
    ),
    Cause.SHARED_KEY: Hypothesis(
        Facts(online=True, on_owner=True, listed=True, shared=True),
        lambda facts: facts.then is Then.OTHER_SERVICE or (facts.shared and facts.copy_differs),
        RuleID.INSTANCES,
        "Another service checkpoints the same registry key.",
        "When that service started on this node, the cluster wrote its stored copy over the key.",
        "Give each service its own key, or keep the two on different nodes. clusckpt review finds "
        "every such collision and proposes a repair.",
    ),
}
