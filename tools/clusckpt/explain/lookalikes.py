"""Published incidents that look like a checkpoint problem and are something else."""

import re
from dataclasses import dataclass
from typing import Final

from clusckpt.design.advice.catalog import CLUSTER_DATABASE_KEY
from clusckpt.explain.free_text import Mark, Report

POLICY_REPORT: Final = 'gpresult /h "$HOME\\policies-$env:COMPUTERNAME.html"'


@dataclass(frozen=True, slots=True, kw_only=True)
class Lookalike:
    """An explanation outside the model. Its commands are read-only."""

    happened: str
    good: str
    advice: str
    commands: tuple[str, ...] = ()
    avoid: str
    question: str
    source: str
    may_be_checkpoint: bool = False


OTHER_WRITER: Final = Lookalike(
    happened=(
        "This does not look like a checkpoint, because the cluster restores one only when a "
        "resource starts. Something else writes the value, such as a group policy or an agent."
    ),
    good="In your notes, or in a backup.",
    advice="List the policies that apply to the node, and audit writes to the key.",
    commands=(POLICY_REPORT,),
    avoid="Give cluster nodes an organizational unit of their own.",
    question="Does it happen at fixed intervals? Did any other resource start on that node?",
    source="irishemin.github.io (2024), Cluster service stopped by a group policy",
)
CLUSTER_DATABASE: Final = Lookalike(
    happened=f"{CLUSTER_DATABASE_KEY.title}. {CLUSTER_DATABASE_KEY.reason}",
    good="In your notes, or in a backup of the cluster database.",
    advice=(
        "Read the setting through the cluster. Change it with Set-ClusterParameter or the "
        "application's own tool, because a direct registry edit is not replicated."
    ),
    commands=("Get-ClusterResource | Get-ClusterParameter",),
    avoid="Never checkpoint the cluster database, and never edit it with a registry tool.",
    question="Was the value written with a registry tool?",
    source=CLUSTER_DATABASE_KEY.source,
)
_CLUSTER_SERVICE: Final = Lookalike(
    happened=(
        "This does not look like a checkpoint, because the Cluster service is not a resource that "
        "could have one. A group policy that disables it at each refresh is more likely."
    ),
    good="The normal startup type of the Cluster service is Automatic.",
    advice=(
        "List the policies that apply to the node. Exclude the nodes from the one that disables "
        "the service, refresh the policies, set the service to Automatic and start it."
    ),
    commands=(POLICY_REPORT,),
    avoid=OTHER_WRITER.avoid,
    question="Does it happen at fixed intervals, without a failover?",
    source=OTHER_WRITER.source,
)
_SHARE: Final = Lookalike(
    happened=(
        "This does not look like a checkpoint, because share permissions belong to the share "
        "resource, not to a registry key. On Windows Server 2003, Explorer changes only the live "
        "share, and the next online rebuilds it."
    ),
    good="In your notes, or on the live share if it has not been restarted.",
    advice="Set the permissions in the cluster tool, and check them after the next planned move.",
    avoid="Manage clustered shares with the cluster tool.",
    question="Which version of Windows is it? Are they share permissions or file permissions?",
    source="Windows Server 2003 documentation, TechNet cc738875",
)
_CERTIFICATE: Final = Lookalike(
    happened=(
        "This does not look like a lost setting. The thumbprint follows the service, but the "
        "certificate and its private key are in each computer's own store and do not."
    ),
    good="On the node where it works, so run the service there meanwhile.",
    advice=(
        "Compare the stores. Import the certificate with its private key on every node, and let "
        "the service account read the key. Do not clear the thumbprint: it would be restored."
    ),
    commands=("Get-ChildItem Cert:\\LocalMachine\\My | Format-List Thumbprint,HasPrivateKey",),
    avoid="Install a new certificate on all nodes before you change the thumbprint.",
    question="Does it still start on the first node? If not, the thumbprint itself is wrong.",
    source="Microsoft blog (jorgepc), enabling a certificate on a clustered SQL Server",
)
COORDINATOR: Final = Lookalike(
    happened=(
        "A checkpoint may or may not be the cause. The transaction coordinator normally keeps its "
        "settings in the cluster configuration."
    ),
    good="Unknown. Compare with a working cluster.",
    advice=(
        "Check whether the coordinator resource has a checkpoint. If it has none, the cause is "
        "elsewhere. Delete the resource only as a last resort, because open transactions may be "
        "lost."
    ),
    commands=("Get-ClusterCheckpoint | Format-List | Out-String -Width 4096",),
    avoid="Change only the clustered coordinator, not the local one.",
    question="Is anything on that resource's checkpoint list? Which settings were changed?",
    source="Windows Server 2008 documentation, cc755269",
    may_be_checkpoint=True,
)


def find_lookalike(report: Report) -> Lookalike | None:
    """Return the published incident whose subject and symptom the report both has."""

    def has(*patterns: str) -> bool:
        return all(re.search(rf"\b(?:{pattern})\b", report.affirmed) for pattern in patterns)

    moved = Mark.MOVE in report.marks
    reverted = Mark.WRONG in report.marks
    if has("msdtc|dtc|transaction coordinator"):
        return COORDINATOR
    if has(r"(?:the cluster service|clussvc)[^.]*(?:\. )?[^.]*disabled"):
        return _CLUSTER_SERVICE
    if has("registry|regedit"):
        return None
    if moved and reverted and has("shares?", "permissions|rights", "explorer"):
        return _SHARE
    one_node_fails = moved and {Mark.FAILS, Mark.WORKS} <= report.marks and not reverted
    if one_node_fails and has(r"certificate(?! (?:authority|services?))"):
        return None if has("(?:both|all|every|each) nodes?") else _CERTIFICATE
    return None
