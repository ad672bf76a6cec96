"""Published field incidents that the rules must explain.

None was written for this project. If the rules do not predict what was observed, then either the
model or the implementation in that case is wrong, and the record says which. Some sources are
guidance or scripts that show only what their author expected; their `observed` field says that no
outcome is reported.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.register.record import RuleID

__all__ = ["INCIDENTS", "INCIDENT_RECORDS", "Incident"]


@dataclass(frozen=True, slots=True)
class Incident:
    """One published field report.

    `source` is a citation, and `story` summarizes the setup and actions. `prediction` is what the
    `rules` require. `observed` is the reported outcome, or states that there is none. `evidence`
    lists the choices that the outcome, or the author's assumptions, support.
    """

    id: str
    title: str
    source: str
    rules: tuple[RuleID, ...]
    story: str
    prediction: str
    observed: str
    evidence: tuple[tuple[AmbiguityID, str], ...] = ()


INCIDENT_RECORDS: tuple[Incident, ...] = (
    Incident(
        id="RC01",
        title="Disabled start type is restored",
        source="KB290651",
        rules=(RuleID.CAPTURE_ONLINE, RuleID.OFFLINE_OVERWRITTEN),
        story=(
            'The resource "Microsoft Exchange System Attendant" has the root key of its service '
            "as a checkpoint. While it is online, Start is set to 4 (disabled); later, while it "
            "is offline, an administrator sets Start back to 3 (manual) and brings it online."
        ),
        prediction=(
            "The value 4 was captured and the value 3 was not, so Start is restored to 4 and the "
            "disabled service cannot start."
        ),
        observed="The disabled setting was restored on every attempt to bring the resource online.",
    ),
    Incident(
        id="RC03",
        title="Tuning tool loses its edits",
        source="KB278464",
        rules=(RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_RESTORE_AT_ONLINE),
        story=(
            "A tuning tool stops the service, which takes the resource offline, changes the paths "
            "of the database in the registry, and starts the service again."
        ),
        prediction="The edits are made while offline, so the next restore overwrites them.",
        observed="The edits were lost.",
    ),
    Incident(
        id="RC05",
        title="Backup record stays on one node",
        source="KB245211",
        rules=(RuleID.CAPTURE_ONLINE, RuleID.RESTORE_BEFORE_ONLINE),
        story=(
            "A full backup on node N1 writes a record under "
            r"SOFTWARE\Microsoft\Exchange\Backupinformation, which no checkpoint covers. The "
            "group moves to node N2, where an incremental backup is run."
        ),
        prediction="No root covers the key, so the record is not copied to N2.",
        observed="The incremental backup logged event 8010; the fix was to checkpoint the key.",
        evidence=((AmbiguityID.A4, "at-add"),),
    ),
    Incident(
        id="RC07",
        title="Open handles block a restore",
        source="KB310327",
        rules=(RuleID.RESTORE_BEFORE_ONLINE, RuleID.KB_RESTORE_AT_ONLINE),
        story=(
            r"A message queue resource has a checkpoint with root SOFTWARE\MICROSOFT\MSMQ, and "
            "other processes hold keys below it open while the resource is brought online."
        ),
        prediction=(
            "The restore cannot replace the tree. Whether the resource then fails or comes online "
            "is ambiguity A25."
        ),
        observed=(
            "Event 1024 was logged. The source does not report that the resource failed to come "
            "online."
        ),
        evidence=((AmbiguityID.A25, "logged-and-survived"),),
    ),
    Incident(
        id="RC09",
        title="Saves fail with ERROR_KEY_DELETED",
        source="KB897666; KB914148",
        rules=(RuleID.ROOT_DELETED, RuleID.CAPTURE_ONLINE),
        story=(
            "An online resource has a checkpoint with root "
            r"System\CurrentControlSet\Services\MSExchangeDSAccess\Instance0. That the application "
            "deletes this key is inferred from status 1018; the articles name no deleted key."
        ),
        prediction=(
            "Every capture fails and the last good copy is kept. The key is recreated from that "
            "copy when the resource next comes online."
        ),
        observed=(
            "A save fails with status 1018 every three seconds, event 1080 is logged, and the "
            "resource stays online. The source names no deleted key, so that cause is inferred. It "
            "does not report what happens when the resource next comes online."
        ),
        evidence=((AmbiguityID.A1, "eventual"),),
    ),
    Incident(
        id="RC11",
        title="Login mode flips between nodes",
        source="Microsoft SQL Server support blog (psssql)",
        rules=(RuleID.RESTORE_BEFORE_ONLINE,),
        story=(
            "Node N1 has LoginMode 2 (mixed) and node N2 has LoginMode 1 (Windows only). The "
            "resource is online on N1, then on N2, then on N1."
        ),
        prediction="With a working checkpoint, LoginMode is 2 on both nodes.",
        observed=(
            "The mode depends on the node. The checkpoint was missing or was not restored, which "
            "violates the rule."
        ),
    ),
    Incident(
        id="RC13",
        title="Password written offline is removed",
        source="Tivoli Storage Manager field report",
        rules=(RuleID.OFFLINE_OVERWRITTEN, RuleID.TREE_REPLACED),
        story=(
            "While the resource is offline, a value Password is written under one of its roots. "
            "Then it is brought online."
        ),
        prediction=(
            "The tree is replaced by the stored copy, so the value is overwritten where the copy "
            "has one, and removed where it has none."
        ),
        observed="The value was overwritten or removed.",
    ),
    Incident(
        id="RC15",
        title="Deleted key is restored unless its checkpoint is removed",
        source='Azure Site Recovery "Cleanup script on a VMM server"',
        rules=(
            RuleID.DELETE_REGISTRY,
            RuleID.OFFLINE_OVERWRITTEN,
            RuleID.NAMES_CASELESS,
        ),
        story=(
            "On the hosting node a cleanup script takes the resource offline, removes the "
            "checkpoint, whose name it compares case-insensitively, and only then deletes the "
            "key."
        ),
        prediction=(
            "In this order, the key stays deleted. If the checkpoint is not removed first, the "
            "key is restored when the resource next comes online."
        ),
        observed="No outcome is reported; the order in the script is the evidence.",
        evidence=((AmbiguityID.A9, "case-insensitive"),),
    ),
    Incident(
        id="RC17",
        title="Key management key shared by SQL Server instances",
        source="SQL Server documentation, set-up of extensible key management with Azure Key Vault",
        rules=(RuleID.INSTANCES, RuleID.CAPTURE_ONLINE),
        story=(
            'Resources "SQL Server (A)" and "SQL Server (B)" both have '
            r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider as a checkpoint. A is online on "
            "node N1 and B on node N2; B moves to N1."
        ),
        prediction=(
            "The restore for B replaces the contents that A uses on N1, while A is online; a later "
            "capture for A can then store them as its own."
        ),
        observed=(
            "No outcome is reported. The guide gives one command for one instance; the second "
            "instance is inferred, and no public report was found."
        ),
        evidence=((AmbiguityID.A23, "allowed"),),
    ),
    Incident(
        id="RC19",
        title="Checkpoint inside the cluster hive",
        source="SQL FineBuild script",
        rules=(RuleID.ADD_REGISTRY,),
        story=(
            'For the resource "Distributed Transaction Coordinator" a setup script has a line '
            r"that adds the path Cluster\Resources\{GUID}\MSDTCPRIVATE\MSDTC with a trailing "
            "backslash, and that treats return code 183 as success."
        ),
        prediction=(
            "Adding the same root again returns 183 and changes nothing. The handling of the "
            "trailing backslash is ambiguity A8."
        ),
        observed="No outcome is reported: the line is disabled in each published version.",
    ),
    Incident(
        id="RC21",
        title="Certificate service root is checkpointed on purpose",
        source="Microsoft directory services blog (AskDS), clustered certification authority",
        rules=(RuleID.CAPTURE_ONLINE,),
        story=(
            "Microsoft's own guidance for a clustered certification authority adds "
            r"SYSTEM\CurrentControlSet\Services\CertSvc, the root key of a service, as a "
            "checkpoint."
        ),
        prediction=(
            "Everything under the service key is captured while online, its start settings too; "
            "the rules allow that."
        ),
        observed=(
            "No outcome is reported. The guidance shows that checkpointing a service's root key "
            "can be intentional, so it warrants a warning rather than an error."
        ),
    ),
)
"""The incidents, in the order of their numbers."""


INCIDENTS: Final[Mapping[str, Incident]] = frozendict(
    {record.id: record for record in INCIDENT_RECORDS}
)
"""Every incident by its ID."""
