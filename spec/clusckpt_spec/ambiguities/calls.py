"""Ambiguities about control codes and key containers.

Three codes add a registry checkpoint, but only one deletes and one lists, so those two must be read
as covering kinds of entry that their pages do not mention.

The documents treat a crypto checkpoint like a registry checkpoint except for errors and changes. No
status is published for a duplicate, and no sentence says that a container SHOULD be monitored.
"""

from clusckpt_spec.ambiguities.record import Ambiguity, AmbiguityID, Choice, Scope

__all__ = ["CALL_AMBIGUITIES", "CRYPTO_AMBIGUITIES"]


CALL_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A11,
        question=(
            "Can the delete code remove a checkpoint that was added with the 32-bit or 64-bit add "
            "code?"
        ),
        evidence=(
            "Only one delete code exists; [MS-CMRP] 3.1.4.3.1.22 says that the checkpoint MUST "
            "have been added with the plain add code of 3.1.4.3.1.21."
        ),
        sources=("ms-cmrp-3-1-4-3-1-22", "ms-cmrp-3-1-4-3-1-21"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("all-three-kinds", "Yes: only the path matters."),
            Choice(
                "plain-kind-only",
                "No: only checkpoints added with the plain add code can be deleted.",
            ),
        ),
        stance="The delete code works by path for all three kinds.",
    ),
    Ambiguity(
        id=AmbiguityID.A12,
        question=(
            "Does the list of registry checkpoints include those added with the 32-bit and 64-bit "
            "codes?"
        ),
        evidence=(
            "The MsCS page mentions only entries added with the plain add code, while [MS-CMRP] "
            "3.1.4.3.1.23 refers to all existing registry checkpoints. The output does not "
            "include the view."
        ),
        sources=("mscs-get-registry", "ms-cmrp-3-1-4-3-1-23"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("union-of-kinds", "Yes: all three kinds are listed, without their view."),
            Choice("plain-kind-only", "No: only those added with the plain add code."),
        ),
        stance="All three kinds, without the view.",
    ),
    Ambiguity(
        id=AmbiguityID.A15,
        question="In which order are checkpoints listed?",
        evidence=(
            "No order is documented; RemoveItem of the automation collections takes an index, "
            "which implies a stable order within one collection."
        ),
        sources=("mscs-automation",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("unordered", "Any order: a list is compared as a set."),
            Choice("order-of-add", "The order in which they were added."),
        ),
        stance="A list is a set.",
    ),
    Ambiguity(
        id=AmbiguityID.A16,
        question="How is an empty checkpoint list encoded?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.23: zero or more paths as a MULTI_SZ. The encoding of an empty "
            "list is not specified."
        ),
        sources=("ms-cmrp-3-1-4-3-1-23",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("any-empty-form", "No bytes, one terminator or two."),
            Choice("no-bytes", "No bytes."),
            Choice("one-terminator", "One terminator, two bytes."),
            Choice("two-terminators", "Two terminators, four bytes."),
        ),
        stance="An empty list is allowed; its bytes are unspecified.",
    ),
    Ambiguity(
        id=AmbiguityID.A17,
        question="What does a list code return when there is no output buffer?",
        evidence=(
            "The reference pages for both list codes say that ERROR_SUCCESS may be returned "
            "instead of ERROR_MORE_DATA."
        ),
        sources=("mscs-get-registry", "mscs-get-crypto"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("either", "ERROR_SUCCESS (0) or ERROR_MORE_DATA (234)."),
            Choice("success", "ERROR_SUCCESS (0)."),
            Choice("more-data", "ERROR_MORE_DATA (234)."),
        ),
        stance="Both return codes are allowed.",
    ),
    Ambiguity(
        id=AmbiguityID.A18,
        question="How is a checkpoint list terminated?",
        evidence=(
            "The reference pages for both list codes describe an additional terminator appended "
            "to the last string; [MS-CMRP] says MULTI_SZ."
        ),
        sources=("mscs-get-registry", "mscs-get-crypto", "ms-cmrp"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("double-terminator", "The last string is followed by two null terminators."),
            Choice("single-terminator", "The last string is followed by one null terminator."),
        ),
        stance="The usual MULTI_SZ: two terminators at the end.",
    ),
    Ambiguity(
        id=AmbiguityID.A37,
        question="Which access level do the control codes require?",
        evidence=(
            "Older versions of [MS-CMRP] 3.1.4.2.74 require All access if and only if the modify "
            "bit is set. Newer versions say only if."
        ),
        sources=("ms-cmrp-3-1-4-2-74",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("all-to-modify", "All access to add and delete, read access to list."),
            Choice("all-may-be-waived", "A server may accept less than All to add and delete."),
        ),
        stance="All access to add and delete, read access to list.",
    ),
    Ambiguity(
        id=AmbiguityID.A38,
        question="Does a server in the read-only state accept the add and delete codes?",
        evidence="[MS-CMRP] says only that a server in the read/write state MUST accept them.",
        sources=("ms-cmrp",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("may-refuse", "It may accept or reject them."),
            Choice("must-refuse", "It rejects them."),
        ),
        stance="It may reject them.",
    ),
    Ambiguity(
        id=AmbiguityID.A41,
        question="Does a failed add have side effects?",
        evidence=(
            "Not documented. The page for the crypto add code lists two errors for containers "
            "that cannot be exported. That no checkpoint is added in those cases is inferred."
        ),
        sources=("mscs-add-crypto",),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice("list-unchanged", "No: the list and the stored copies are unchanged."),
            Choice("listed-without-copy", "The checkpoint is listed and has no stored copy."),
        ),
        stance="On any error the list is unchanged.",
    ),
    Ambiguity(
        id=AmbiguityID.A43,
        question="Which versions of Windows support which control codes?",
        evidence=(
            'MsCS "What\'s New" lists the 32-bit and 64-bit codes as new in Windows Server 2008. '
            "The BackupClusterDatabase and RestoreClusterDatabase pages say that both were "
            "removed in that version and return ERROR_CALL_NOT_IMPLEMENTED. The product notes 159 "
            "to 164 of [MS-CMRP] could not be obtained."
        ),
        sources=(
            "mscs-whats-new",
            "api-backup-cluster-database",
            "api-restore-cluster-database",
            "ms-cmrp-product-notes",
        ),
        scope=Scope.INTERFACE,
        choices=(
            Choice("all-codes", "Every documented code and function exists."),
            Choice("before-2008", "The 32-bit and 64-bit codes do not exist."),
            Choice(
                "since-2008",
                (
                    "Every code exists; BackupClusterDatabase and RestoreClusterDatabase return "
                    "ERROR_CALL_NOT_IMPLEMENTED (120)."
                ),
            ),
        ),
        stance="This is a parameter of the implementation, not a rule.",
    ),
    Ambiguity(
        id=AmbiguityID.A46,
        question="What does a request to take a failed resource offline return?",
        evidence=(
            "[MS-CMRP] 3.1.4.2.19 gives ERROR_RESOURCE_FAILED. The page for OfflineClusterResource "
            "says that the call succeeds and leaves the resource offline, and names only Windows "
            "Server 2008 as returning that error."
        ),
        sources=("ms-cmrp-3-1-4-2-19", "mscs-offline-cluster-resource"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("either", "ERROR_RESOURCE_FAILED, or 0 if the resource then is offline."),
            Choice("resource-failed", "Always ERROR_RESOURCE_FAILED."),
        ),
        stance="Both statuses are allowed.",
    ),
)
"""The ambiguities about calls, in order of their numbers."""


CRYPTO_AMBIGUITIES: tuple[Ambiguity, ...] = (
    Ambiguity(
        id=AmbiguityID.A19,
        question=(
            "What is returned for adding a duplicate key container or deleting an unknown one?"
        ),
        evidence=(
            "The reference pages for the crypto control codes list no return code for either case."
        ),
        sources=("mscs-add-crypto", "mscs-delete-crypto"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("system-error", "An unspecified system error code."),
            Choice("registry-codes", "The same codes as for registry checkpoints: 183 and 2."),
        ),
        stance="An unspecified system error code.",
    ),
    Ambiguity(
        id=AmbiguityID.A20,
        question=(
            "Is a container with no provider name the same checkpoint as one that names the "
            "default provider?"
        ),
        evidence=(
            "The reference pages for the add and list codes allow the name to be omitted in input "
            "and output, and do not say whether the two forms compare equal."
        ),
        sources=("mscs-add-crypto", "mscs-get-crypto"),
        scope=Scope.INTERFACE,
        choices=(
            Choice("distinct", "No: the strings are compared as given."),
            Choice("same-checkpoint", "Yes: the default provider is filled in."),
        ),
        stance=(
            "They are distinct unless an implementation normalises them. Such pairs should be "
            "reported."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A21,
        question="Can a container name contain a backslash?",
        evidence="The backslash separates the three parts, and no way to escape it is documented.",
        sources=("mscs-add-crypto",),
        scope=Scope.INTERFACE,
        choices=(
            Choice("refused", "No: the call fails."),
            Choice("first-two-separators", "Yes: only the first two backslashes are separators."),
        ),
        stance=(
            "Unspecified: reject the name, or treat only the first two backslashes as separators."
        ),
    ),
    Ambiguity(
        id=AmbiguityID.A39,
        question="Is a key container captured again when it changes?",
        evidence=(
            "[MS-CMRP] 3.1.4.3.1.24 says only MAY, where the registry codes also say SHOULD. MsCS "
            '"Checkpointing" mentions only registry trees.'
        ),
        sources=("ms-cmrp-3-1-4-3-1-24", "mscs-checkpointing"),
        scope=Scope.BEHAVIOUR,
        choices=(
            Choice(
                "not-monitored",
                "No: the container is captured when the checkpoint is added and, if the reading "
                "saves checkpoints at an orderly offline (A2), again then.",
            ),
            Choice("monitored", "Yes, like a registry tree."),
        ),
        stance=(
            "Key containers are not monitored. A trace is checked against its reading's choice for "
            "A2. In a conformance test, an implementation may store the keys that were generated "
            "while online, or keep the earlier copy."
        ),
    ),
)
"""The ambiguities about crypto checkpoints, in order of their numbers."""
