"""Supporting rules about resources, groups, registries and backups.

Most of their sources never mention checkpoints. Where a rule connects such a source to
checkpointing, the connection is this project's inference, and the sentence separates it from what
the source says.
"""

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.register.checkpointing_page import PAGE_SOURCE
from clusckpt_spec.register.record import Grade, Origin, Rule, RuleID, WorkedExample

__all__ = ["CONTEXT_RULES"]

CONTEXT_RULES: tuple[Rule, ...] = (
    Rule(
        id=RuleID.TREE_REPLACED,
        origin=Origin.CONTEXT,
        title="The whole tree is replaced",
        sentence=(
            "RegRestoreKey replaces all subkeys and values below the key that it restores and "
            "keeps the name of that key. That the Cluster service calls it is inferred from the "
            "text of event 1024."
        ),
        source=(
            "RegRestoreKeyW page (sdk-api, winreg); "
            f'{PAGE_SOURCE} ("overwritten with the checkpointed data"); '
            "Tivoli Storage Manager field case (password removed at online)"
        ),
        grade=Grade.DOCUMENTED,
        meaning=(
            "A restore makes the tree identical to the stored copy. Keys and values that are not "
            "in the copy are deleted."
        ),
        example=WorkedExample(
            steps=(
                r'The stored copy of Software\Acme for "SQL Server (A)" holds only Port 1433.',
                "The resource is offline on node N1.",
                r"A tool on N1 writes the value Password and the subkey Cache under Software\Acme.",
                "The resource is brought online on N1.",
            ),
            ending=(
                r"Software\Acme holds Port 1433 and nothing else: neither Password nor Cache was "
                "merged with the stored copy."
            ),
        ),
        ambiguities=(AmbiguityID.A22,),
    ),
    Rule(
        id=RuleID.NAMES_CASELESS,
        origin=Origin.CONTEXT,
        title="Names are case-insensitive",
        sentence=(
            'Registry key names "are not case sensitive". That duplicate adds, deletes and roots '
            "are compared in the same way is inferred; no page on checkpoints says so."
        ),
        source=(
            'Win32 SysInfo "Structure of the Registry"; Azure Site Recovery "Cleanup script on a '
            'VMM server" (compares checkpoint names case-insensitively)'
        ),
        grade=Grade.INFERRED,
        meaning=(
            "Paths that differ only in letter case name the same root. The checkpoint list "
            "preserves the case that was used to add it."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" on node N1 has a checkpoint added as Software\Acme.',
                r"A client adds SOFTWARE\ACME; the call returns ERROR_ALREADY_EXISTS (183).",
                r"The client lists the checkpoints and reads Software\Acme.",
                r"The client deletes software\acme; the call returns ERROR_SUCCESS (0).",
            ),
            ending="The list is empty: all three spellings refer to the same checkpoint.",
        ),
        ambiguities=(AmbiguityID.A9,),
    ),
    Rule(
        id=RuleID.ROOT_DELETED,
        origin=Origin.CONTEXT,
        title="Root deleted while online",
        sentence=(
            'The published cluster.log shows a capture of one root "due to timer" every three '
            "seconds. Each ends with status 1018 (ERROR_KEY_DELETED), and event 1080 is logged. "
            "The articles name no deleted key: that the root was deleted is inferred from the "
            "status. That the last good copy is kept is inferred too."
        ),
        source="KB897666; KB914148",
        grade=Grade.INFERRED,
        meaning=(
            "If a root is deleted while its resource is online, every capture attempt fails. The "
            "resource stays online, and the last good copy is kept."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1; Port is 1433.',
                r"The application deletes the key Software\Acme itself.",
                "The capture fails with status 1018, and event 1080 is logged.",
                "Three seconds later the capture is retried and fails again.",
                "The group moves to node N2 and the resource comes online there.",
            ),
            ending="N2 has Port 1433 from the last good copy: no failed capture replaced it.",
        ),
        ambiguities=(AmbiguityID.A1, AmbiguityID.A45),
    ),
    Rule(
        id=RuleID.CRYPTO_CONTAINERS,
        origin=Origin.CONTEXT,
        title="Crypto key containers",
        sentence=(
            "The Failover Cluster API allows cryptographic key containers to be checkpointed as "
            "well as normal registry keys."
        ),
        source=f"{PAGE_SOURCE}; [MS-CMRP] 3.1.1.1.1.1, 3.1.4.3.1.24; KB311799",
        grade=Grade.DOCUMENTED_TWICE,
        meaning=(
            "A resource can also checkpoint key containers. Like registry trees, they are "
            "restored before it comes online, but no document guarantees that changes are "
            "captured."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" on node N1 has the crypto checkpoint 1\\AcmeKeys.',
                "Node N2 has no container AcmeKeys.",
                "An administrator moves the group to N2.",
                "The Cluster service restores the container on N2, and the resource comes online.",
            ),
            ending=(
                "The application on N2 can use AcmeKeys to decrypt data that it encrypted on N1."
            ),
        ),
        ambiguities=(
            AmbiguityID.A19,
            AmbiguityID.A20,
            AmbiguityID.A21,
            AmbiguityID.A36,
            AmbiguityID.A39,
            AmbiguityID.A43,
        ),
    ),
    Rule(
        id=RuleID.ONLINE_STATES,
        origin=Origin.CONTEXT,
        title="Bringing a resource online",
        sentence=(
            "ApiOnlineResource fails with ERROR_INVALID_STATE (0x139F) unless the resource is "
            "Initializing, Online, Offline or Failed; otherwise the persistent state becomes "
            "Online even if this attempt fails. For an Online resource it returns ERROR_SUCCESS "
            "(0). An Initializing resource goes to Offline first. Dependencies come online first."
        ),
        source="[MS-CMRP] 3.1.4.1.18",
        grade=Grade.DOCUMENTED,
        meaning=(
            "The request is rejected while the resource is in a pending state. In the other four "
            "states it is accepted, and the persistent state becomes Online."
        ),
        example=WorkedExample(
            steps=(
                '"SQL Server (A)" on node N1 is Failed.',
                "A client calls OnlineClusterResource; the resource goes to OnlinePending.",
                "A second call during OnlinePending returns 0x139F.",
                "The resource reaches Online, and a third call returns 0.",
            ),
            ending=(
                "The third call changes nothing and restores nothing, because the resource was "
                "online already."
            ),
        ),
        ambiguities=(AmbiguityID.A3, AmbiguityID.A25),
    ),
    Rule(
        id=RuleID.OFFLINE_STATES,
        origin=Origin.CONTEXT,
        title="Taking a resource offline",
        sentence=(
            "ApiOfflineResource fails with ERROR_INVALID_STATE (0x139F) unless the resource is "
            "Online, Offline or Failed; otherwise the persistent state becomes Offline. It "
            "returns ERROR_SUCCESS (0) for an Offline resource and ERROR_RESOURCE_FAILED (0x13AE) "
            "for a Failed one. Dependents go offline first, and the request may be pending with "
            "ERROR_IO_PENDING (0x3E5)."
        ),
        source="[MS-CMRP] 3.1.4.2.19",
        grade=Grade.DOCUMENTED,
        meaning=(
            "An online resource goes offline after its dependents. The call returns 0 for an "
            "offline resource, and is rejected in a pending state. A failed one gives 0x13AE, or "
            "0 if it then is offline."
        ),
        example=WorkedExample(
            steps=(
                '"SQL Server (A)" is Online on node N1 and depends on "Disk D:", also Online.',
                'A client calls OfflineClusterResource for "Disk D:".',
                '"SQL Server (A)" goes offline first.',
                '"Disk D:" goes offline, and a second call for it returns 0.',
            ),
            ending=(
                "Both resources are Offline. If the disk had been Failed, the call would have "
                "returned 0x13AE or 0."
            ),
        ),
        ambiguities=(AmbiguityID.A2, AmbiguityID.A3, AmbiguityID.A46),
    ),
    Rule(
        id=RuleID.DELETE_STATES,
        origin=Origin.CONTEXT,
        title="Deleting a resource",
        sentence=(
            "ApiDeleteResource fails unless the resource is Offline or Failed, and also when "
            "another resource depends on it directly, when it is a core resource, or when its "
            "deletion requires all nodes and one is inactive. DeleteClusterResource is documented "
            "for offline resources only."
        ),
        source="[MS-CMRP] 3.1.4.2.11; DeleteClusterResource page (sdk-api, clusapi)",
        grade=Grade.DOCUMENTED,
        meaning=(
            "A resource can be deleted only if it is offline or failed and no other resource "
            "depends on it. Otherwise the call fails and changes nothing."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1.',
                "A client calls DeleteClusterResource; the call fails.",
                "The client takes the resource offline.",
                "The client calls DeleteClusterResource again; the call returns 0.",
            ),
            ending=(
                "The first call left the resource and its checkpoint unchanged; the second "
                "removed both."
            ),
        ),
        ambiguities=(AmbiguityID.A42,),
    ),
    Rule(
        id=RuleID.MOVE_GROUP,
        origin=Origin.CONTEXT,
        title="Moving a group",
        sentence=(
            "ApiMoveGroup takes the Online resources of the group to Offline; when all are "
            "Offline or Failed it attempts to transfer the group to another active node and there "
            "brings each resource to its persistent state. ApiMoveGroupToNode returns "
            "ERROR_SUCCESS (0) when the node hosts the group already and should fail when it is "
            "not a possible owner. Either may be pending with ERROR_IO_PENDING (0x3E5)."
        ),
        source="[MS-CMRP] 3.1.4.1.52, 3.1.4.1.53; MoveClusterGroup page (sdk-api, clusapi)",
        grade=Grade.DOCUMENTED,
        meaning=(
            "A group moves only to an active possible owner, and only after its resources have "
            "stopped. Resources whose persistent state is Online then come online on the new "
            "node."
        ),
        example=WorkedExample(
            steps=(
                '"SQL Server (A)" is online and "Report Server (A)" offline, both on node N1.',
                "The possible owners of both are N1 and N2; N3 is not a possible owner.",
                "An administrator requests a move to N3; the call fails.",
                'The administrator requests a move to N2, and "SQL Server (A)" goes offline.',
                'The group is on N2, and "SQL Server (A)" is restored and comes online.',
            ),
            ending=(
                '"Report Server (A)" stays offline on N2, because that is its persistent state; '
                "nothing was restored for it."
            ),
        ),
        ambiguities=(AmbiguityID.A30, AmbiguityID.A31),
    ),
    Rule(
        id=RuleID.FAILOVER,
        origin=Origin.CONTEXT,
        title="Failover",
        sentence=(
            "A group fails over when its node becomes inactive for any reason, when one of its "
            "resources fails and is set to notify the group, or when an administrator forces it. "
            "It goes to the node that is next on the list of preferred owners, and its resources "
            "come online there, dependencies first."
        ),
        source='MsCS "Failover"; MsCS "Groups"; MsCS "Resource Dependencies"',
        grade=Grade.DOCUMENTED,
        meaning=(
            "When a node becomes inactive, its groups fail over to another possible owner and use "
            "the stored copies that were on the quorum at that time."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1.',
                "Port 1433 is captured.",
                "Node N1 loses power; no orderly offline takes place.",
                "The group fails over to N2, and the stored copy is restored there.",
                "The resource comes online on N2.",
            ),
            ending=(
                "N2 has Port 1433. When N1 restarts, it still has its local tree and hosts no "
                "resources."
            ),
        ),
        ambiguities=(AmbiguityID.A1, AmbiguityID.A31),
    ),
    Rule(
        id=RuleID.RESTORE_DATABASE,
        origin=Origin.CONTEXT,
        title="Restoring the cluster database",
        sentence=(
            "RestoreClusterDatabase restores the cluster database on one node and restarts the "
            "Cluster service there; that node forms the cluster, and the others adopt its "
            "database when they join. That the checkpoints are restored with it is inferred, "
            "because they are in the backup."
        ),
        source=f"RestoreClusterDatabase page (sdk-api, clusapi); {PAGE_SOURCE}",
        grade=Grade.INFERRED,
        meaning=(
            "Restoring the database resets the checkpoints and stored copies to those in the "
            "backup. Node registries do not change until a resource next comes online."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme holds Port 1433 in its stored copy.',
                r"A backup is written to D:\Backup.",
                "Port 1500 is set and captured.",
                r"Node N1 restores the database from D:\Backup and forms the cluster.",
                "The resource is brought online on N1.",
            ),
            ending=(
                "Port is 1433: bringing the resource online restored the stored copy from the "
                "backup."
            ),
        ),
        ambiguities=(AmbiguityID.A36, AmbiguityID.A43),
    ),
    Rule(
        id=RuleID.LOCAL_REGISTRY,
        origin=Origin.CONTEXT,
        title="The registry returns what was written",
        sentence=(
            "Applications store data in the keys of the registry; that it reads back as written "
            "is inferred, and so is that a restore changes only its own tree. Otherwise the "
            "registry itself is wrong, a restore has reached too far, or the trace lacks a write."
        ),
        source='Win32 SysInfo "Structure of the Registry"',
        grade=Grade.INFERRED,
        meaning=(
            "Only writes and restores change the registry of a node. This is a premise of the "
            "other rules, so it has no clause or proof."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is offline on node N1.',
                "A tool on N1 sets Port to 1500.",
                "The tool reads Port.",
            ),
            ending="Port is 1500: nothing came online, so no stored copy has replaced it.",
        ),
    ),
)
"""The rules, in the order of `RuleID`."""
