"""The four rules of KB174070, an older and more operational description of checkpoints.

It names two captures that the "Checkpointing" page does not: at add and at offline. KB199756
repeats its statements, so it is not an independent source and never raises an evidence grade.
"""

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.register.checkpointing_page import PAGE_SOURCE
from clusckpt_spec.register.record import Grade, Origin, Rule, RuleID, WorkedExample

__all__ = ["KB174070_RULES", "KB174070_SOURCE"]

KB174070_SOURCE = 'KB174070 "Registry Replication in Microsoft Cluster Server"'
"""The citation of the article that every record uses."""

KB174070_RULES: tuple[Rule, ...] = (
    Rule(
        id=RuleID.KB_CAPTURE_AT_ADD,
        origin=Origin.KB174070,
        title="Capture at add",
        sentence=(
            "When you specify a new registry key for the resource, the specified key is "
            "checkpointed."
        ),
        source=f"{KB174070_SOURCE}; KB199756 (repeats it)",
        grade=Grade.DOCUMENTED,
        meaning=(
            "Adding a checkpoint captures the tree immediately. The article does not require any "
            "particular resource state."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" is offline on node N1, where Software\Acme\Port is 1433.',
                r"An administrator adds a checkpoint with root Software\Acme.",
                "The Cluster service captures the tree of N1.",
                "The group moves to node N2 and the resource comes online there.",
            ),
            ending=(
                "N2 has Port 1433. A stored copy existed even though the resource had not been "
                "online since the checkpoint was added."
            ),
        ),
        ambiguities=(AmbiguityID.A4, AmbiguityID.A5, AmbiguityID.A6, AmbiguityID.A41),
    ),
    Rule(
        id=RuleID.KB_RESTORE_AT_ONLINE,
        origin=Origin.KB174070,
        title="Restore at every online",
        sentence=(
            "When the resource goes online, the registry keys are updated with the previously "
            "checkpointed information."
        ),
        source=f"{KB174070_SOURCE}; [MS-CMRP] 3.1.4.3.1.21 (MUST restore); KB188674",
        grade=Grade.DOCUMENTED_TWICE,
        meaning=(
            "The stored copies are restored every time the resource comes online, including a "
            "restart on the same node, not only after a move."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1; Port is 1433.',
                "The resource is taken offline and stays on N1.",
                r"A tool on N1 deletes Software\Acme\Port.",
                "The resource is brought online on N1.",
            ),
            ending="Port is 1433 again, although the group never left N1.",
        ),
        ambiguities=(AmbiguityID.A25, AmbiguityID.A26, AmbiguityID.A27),
    ),
    Rule(
        id=RuleID.KB_SAVE_AT_OFFLINE,
        origin=Origin.KB174070,
        title="Save at offline",
        sentence=(
            "When the resource is brought offline, all the checkpoints associated with this "
            "resource are saved."
        ),
        source=f"{KB174070_SOURCE}; KB199756 (repeats it)",
        grade=Grade.DOCUMENTED,
        meaning=(
            "An orderly offline captures every root of the resource a final time. After a crash, "
            "only earlier captures are available."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1.',
                "The application sets Port to 1500; a delayed capture has not run yet.",
                "An administrator takes the resource offline, and all its checkpoints are saved.",
                "The group moves to node N2 and the resource comes online there.",
            ),
            ending=(
                "N2 has Port 1500. If N1 had crashed instead, N2 could have received the copy "
                "from before the change."
            ),
        ),
        ambiguities=(AmbiguityID.A2, AmbiguityID.A3, AmbiguityID.A45),
    ),
    Rule(
        id=RuleID.KB_CAPTURE_ONLINE,
        origin=Origin.KB174070,
        title="Updates while online are written",
        sentence=(
            "When a registered key is changed while the resource is online, Microsoft Cluster "
            'Server "ensures that the updates are written to a checkpoint maintained on the '
            'quorum device".'
        ),
        source=f"{KB174070_SOURCE}; {PAGE_SOURCE}",
        grade=Grade.DOCUMENTED_TWICE,
        meaning=(
            "Updates made while the resource is online are written to its stored copy on the "
            "quorum. The article guarantees this but gives no time limit."
        ),
        example=WorkedExample(
            steps=(
                r'"SQL Server (A)" with root Software\Acme is online on node N1.',
                r"The application adds the subkey Software\Acme\Plugins and sets Port to 1500.",
                "No node fails, and no client sends a request.",
                "The stored copy is read some time later.",
            ),
            ending=(
                "The stored copy holds both the subkey and Port 1500: each update was written to "
                "the quorum without a request."
            ),
        ),
        ambiguities=(
            AmbiguityID.A1,
            AmbiguityID.A3,
            AmbiguityID.A24,
            AmbiguityID.A28,
            AmbiguityID.A29,
            AmbiguityID.A40,
        ),
    ),
)
"""The rules of the article, in its order."""
