"""Ambiguities about root paths and the storage of copies.

Paths are compared as names in one namespace per resource, but the tree that a path refers to
depends on the registry view. Two different paths can therefore name the same tree.

The documents call a stored copy a log file, a checkpoint file and a copy on the quorum. The
difference is visible only by opening the files of a backup.
"""

from clusckpt_spec.ambiguities.record import Ambiguity, AmbiguityID, Choice, Scope

__all__ = ["PATH_AMBIGUITIES", "STORAGE_AMBIGUITIES"]


PATH_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A6,
        question="What does adding a checkpoint return if the registry key does not exist?",
        evidence=(
            "The reference page for the add code lists no specific return code for this case. The "
            "crypto add code lists NTE_BAD_KEYSET."
        ),
        sources=("mscs-add-registry", "mscs-add-crypto"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("fails", "An unspecified system error code."),
            Choice(
                "succeeds-empty", "Success. The stored copy records that the tree does not exist."
            ),
        ),
        stance="The add fails with an unspecified error.",
    ),
    Ambiguity(
        id=AmbiguityID.A7,
        question="How is a path with a leading backslash handled?",
        evidence=(
            'The reference pages for the control codes and WMI methods say "the call will fail" '
            "but give no return code. A Microsoft engineer shows cluster.exe with a leading "
            "backslash (itasupport, 2010)."
        ),
        sources=("mscs-add-registry", "wmi-resource", "blog-itasupport"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("fails", "The call fails with an unspecified error."),
            Choice("stripped", "The backslash is removed and the call proceeds."),
        ),
        stance="The call fails; a command-line tool may strip the backslash before the call.",
    ),
    Ambiguity(
        id=AmbiguityID.A8,
        question=(
            "How are other malformed paths handled: trailing or doubled backslashes, an HKLM "
            "prefix, an empty or unterminated string, an odd number of bytes?"
        ),
        evidence="Not documented.",
        scope=Scope.INTERFACE,
        choices=(
            Choice("refused", "The call fails with an unspecified error."),
            Choice("normalised", "The path is normalised where possible, and the call proceeds."),
            Choice("stored-as-given", "The path is added to the list without validation."),
        ),
        stance="Unspecified; rejecting the path is recommended.",
    ),
    Ambiguity(
        id=AmbiguityID.A9,
        question="Are checkpoint paths case-sensitive?",
        evidence=(
            'Win32 SysInfo: registry key names "are not case sensitive"; MsCS says the same of '
            "resource names; a Microsoft script for VMM compares checkpoint names "
            "case-insensitively. The checkpoint documentation is silent."
        ),
        sources=("win32-registry-structure", "mscs", "vmm-cleanup-script"),
        scope=Scope.INTERFACE,
        choices=(
            Choice(
                "case-insensitive",
                "No. The list preserves the case that was used to add the checkpoint.",
            ),
            Choice("case-sensitive", "Yes: paths that differ in case are different checkpoints."),
        ),
        stance="Paths are case-insensitive and case-preserving.",
    ),
    Ambiguity(
        id=AmbiguityID.A10,
        question="Can the same path be added once for the native and once for the alternate view?",
        evidence=(
            "[MS-CMRP] 3.1.1.1.1.1 rejects the alternate path if the native one is listed, says "
            "nothing of the other order, and concludes that the namespace is common to both."
        ),
        sources=("ms-cmrp-3-1-1-1-1-1",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("common-namespace", "No, in either order: ERROR_ALREADY_EXISTS (183)."),
            Choice(
                "native-first-only", "The add is rejected only if the native view was added first."
            ),
        ),
        stance="The prohibition is symmetric, with ERROR_ALREADY_EXISTS.",
    ),
    Ambiguity(
        id=AmbiguityID.A13,
        question="Which registry view does the plain add code use on 64-bit Windows?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.21 and 3.1.4.3.1.28 both say the default registry of the server; "
            "the MsCS page for the plain add code does not mention a 32-bit caller."
        ),
        sources=("ms-cmrp-3-1-4-3-1-21", "ms-cmrp-3-1-4-3-1-28", "mscs-add-registry"),
        scope=Scope.INTERFACE,
        choices=(
            Choice(
                "server-default-view", "The native view of the server, regardless of the caller."
            ),
            Choice("caller-view", "The view of the calling program."),
        ),
        stance="The native view of the server.",
    ),
    Ambiguity(
        id=AmbiguityID.A14,
        question="What does the 32-bit add code do on 32-bit Windows?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.29: without an alternate registry the path refers to the default "
            "registry. The MsCS page is silent."
        ),
        sources=("ms-cmrp-3-1-4-3-1-29", "mscs-add-registry-32bit"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("same-as-plain", "The same as the plain add code."),
            Choice("refused", "The call fails."),
        ),
        stance="The same as the plain add code.",
    ),
)
"""The ambiguities about paths, in order of their numbers."""


STORAGE_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A32,
        question="Does deleting a resource change any node's registry?",
        evidence=(
            'MsCS "Checkpointing" says that the checkpoint is deleted, and the Cluster Server '
            "Recovery Utility help that the checkpoint file is deleted. Neither mentions registry "
            "keys."
        ),
        sources=("mscs-checkpointing", "recovery-utility"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("registry-untouched", "No: every node keeps its keys."),
            Choice("registry-removed", "Yes: the trees are removed on the hosting node."),
        ),
        stance="The registry is unchanged.",
    ),
    Ambiguity(
        id=AmbiguityID.A34,
        question="Where are stored copies kept?",
        evidence=(
            'MsCS "Checkpointing" mentions both a copy on the quorum resource and the quorum '
            "resource log file. The Cluster Server Recovery Utility help and the "
            "BackupClusterDatabase page mention checkpoint files."
        ),
        sources=("mscs-checkpointing", "recovery-utility", "api-backup-cluster-database"),
        scope=Scope.STORAGE,
        choices=(
            Choice("abstract-store", "On the quorum, in an unspecified format."),
            Choice("file-per-checkpoint", "In one file for each checkpoint."),
            Choice("quorum-log", "In the quorum log file."),
        ),
        stance="An abstract store.",
    ),
    Ambiguity(
        id=AmbiguityID.A35,
        question="Which file extensions do stored copies have?",
        evidence=(
            "The BackupClusterDatabase page: .CPT for registry and .CPR for crypto. The Cluster "
            "Server Recovery Utility help: .CPT for both. A Microsoft blog (askcore, 2007): .CPR "
            "for all."
        ),
        sources=("api-backup-cluster-database", "recovery-utility", "blog-askcore"),
        scope=Scope.STORAGE,
        choices=(
            Choice("cpt-and-cpr", "CPT for registry and CPR for crypto."),
            Choice("all-cpt", "CPT for both."),
            Choice("all-cpr", "CPR for both."),
        ),
        stance="CPT for registry and CPR for crypto.",
    ),
    Ambiguity(
        id=AmbiguityID.A36,
        question="Does a backup include crypto checkpoints?",
        evidence=(
            "The summary of BackupClusterDatabase says all registry checkpoints, but its file "
            'table also lists crypto files; MsCS "Checkpointing" says checkpoints.'
        ),
        sources=("api-backup-cluster-database", "mscs-checkpointing"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("both-kinds", "Yes: registry and crypto checkpoints."),
            Choice("registry-only", "No: only registry checkpoints."),
        ),
        stance="A backup includes both kinds.",
    ),
    Ambiguity(
        id=AmbiguityID.A42,
        question="Can a crash occur between deleting a resource and deleting its checkpoints?",
        evidence="Not documented.",
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("one-step", "No: both are deleted in one step."),
            Choice("two-steps", "Yes: orphaned stored copies can remain."),
        ),
        stance="Both are deleted atomically.",
    ),
)
"""The ambiguities about storage, in order of their numbers."""
