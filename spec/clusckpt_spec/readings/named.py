"""The four readings of Microsoft Cluster Service, each named after its source.

A reading follows its source where that decides an ambiguity, and the default choice elsewhere.
Readings therefore differ only where their sources do, and every override has a reason.
"""

from collections.abc import Mapping
from typing import Final

from clusckpt_spec.ambiguities.choices import DEFAULT_CHOICES
from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings.record import MSCS, Product, Reading

__all__ = [
    "KB174070",
    "MSCS_PAGE",
    "MSCS_READINGS",
    "MS_CMRP",
    "WINDOWS_OBSERVED",
    "Decisions",
    "named",
]


Decisions = Mapping[AmbiguityID, tuple[str, str]]
"""For each ambiguity that a document decides: the choice and the reason."""


def named(
    name: str,
    summary: str,
    decisions: Decisions,
    product: Product = MSCS,
    product_reasons: Mapping[str, str] | None = None,
) -> Reading:
    """Build a reading from the choices that its source decides and the defaults for the rest.

    Args:
        name: The published name of the reading.
        summary: What it follows, on one line.
        decisions: For each ambiguity that the document decides, the choice and the reason.
        product: What the product does beyond the ambiguities.
        product_reasons: The reasons by dimension of the product.
    """
    decided = {ambiguity: choice for ambiguity, (choice, _) in decisions.items()}
    reasons: dict[str, str] = {ambiguity: reason for ambiguity, (_, reason) in decisions.items()}
    return Reading(
        name=name,
        summary=summary,
        choices=frozendict({**DEFAULT_CHOICES, **decided}),
        reasons=frozendict(reasons | dict(product_reasons or {})),
        product=product,
    )


_DECIDED_BY_PAGE: Decisions = {
    AmbiguityID.A1: (
        "immediate",
        (
            '"Checkpointing", rule 1: a copy is stored whenever anything changes. No delay is '
            "mentioned."
        ),
    ),
    AmbiguityID.A2: (
        "not-saved",
        (
            '"Checkpointing" mentions no save at offline, and with immediate capture it would '
            "have no effect on a registry tree."
        ),
    ),
    AmbiguityID.A3: (
        "overwritten",
        '"Checkpointing", rule 1, applies only to an online resource, not a pending one.',
    ),
    AmbiguityID.A4: (
        "at-add",
        (
            '"Checkpointing" does not say. Its rules 2 and 3 assume that checkpointed data always '
            "exists, which requires a capture when the checkpoint is added."
        ),
    ),
    AmbiguityID.A6: (
        "fails",
        (
            '"Checkpointing" describes copying a registry tree. If the key does not exist, there '
            "is nothing to copy."
        ),
    ),
    AmbiguityID.A22: (
        "allowed-any-order",
        '"Checkpointing" allows several keys per resource and prohibits no combination.',
    ),
    AmbiguityID.A23: (
        "allowed",
        '"Checkpointing", rule 6, describes how such resources interact, so they can exist.',
    ),
    AmbiguityID.A24: (
        "recaptured",
        (
            '"Checkpointing", rule 1, says "Whenever anything changes", and a restore for another '
            "resource changes the tree."
        ),
    ),
    AmbiguityID.A25: (
        "fatal",
        (
            '"Checkpointing", rule 3: the tree is restored "before the resource is brought '
            'online", so the resource cannot come online without a restore.'
        ),
    ),
    AmbiguityID.A27: (
        "online-without-overwrite",
        (
            '"Checkpointing", rules 2 and 3, require checkpointed data to be restored. If there '
            "is none, they require nothing."
        ),
    ),
    AmbiguityID.A29: (
        "like-offline",
        '"Checkpointing", rule 1, applies only to an online resource, not a failed one.',
    ),
    AmbiguityID.A40: (
        "atomic",
        (
            '"Checkpointing", rule 1, stores a copy of the tree. A synchronous capture is a '
            "point-in-time snapshot."
        ),
    ),
}

_DECIDED_BY_KB174070: Decisions = {
    **_DECIDED_BY_PAGE,
    AmbiguityID.A1: (
        "immediate",
        'KB174070 "ensures" that updates are written and mentions no delay.',
    ),
    AmbiguityID.A2: (
        "saved",
        (
            "KB174070, third statement: when the resource is brought offline, all its checkpoints "
            "are saved."
        ),
    ),
    AmbiguityID.A4: (
        "at-add",
        (
            "KB174070, first statement: a key is checkpointed when it is specified, regardless of "
            "the resource state."
        ),
    ),
}

_DECIDED_BY_MS_CMRP: Decisions = {
    AmbiguityID.A1: (
        "eventual",
        (
            "[MS-CMRP] 3.1.4.3.1.21: SHOULD monitor changes and take another checkpoint when a "
            "change is detected, so the capture follows the change."
        ),
    ),
    AmbiguityID.A2: (
        "not-saved",
        (
            "[MS-CMRP] describes a capture when the checkpoint is added and after a detected "
            "change, but no save at offline."
        ),
    ),
    AmbiguityID.A4: (
        "at-add",
        (
            '[MS-CMRP] 3.1.4.3.1.21 says "another checkpoint", so the first is taken when the '
            "checkpoint is added."
        ),
    ),
    AmbiguityID.A10: (
        "common-namespace",
        "[MS-CMRP] 3.1.1.1.1.1 concludes that the namespace is common to both registries.",
    ),
    AmbiguityID.A11: (
        "plain-kind-only",
        (
            "[MS-CMRP] 3.1.4.3.1.22: the checkpoint MUST have been associated with the control of "
            "3.1.4.3.1.21, which is the plain add code."
        ),
    ),
    AmbiguityID.A12: (
        "union-of-kinds",
        "[MS-CMRP] 3.1.4.3.1.23 lists existing registry checkpoints, of any kind.",
    ),
    AmbiguityID.A13: (
        "server-default-view",
        "[MS-CMRP] 3.1.4.3.1.21: the path refers to the default registry of the server.",
    ),
    AmbiguityID.A14: (
        "same-as-plain",
        "[MS-CMRP] 3.1.4.3.1.29: without an alternate registry the default registry is used.",
    ),
    AmbiguityID.A25: (
        "fatal",
        "[MS-CMRP] 3.1.4.3.1.21: MUST restore prior to bringing the resource online.",
    ),
    AmbiguityID.A27: (
        "fatal",
        "The MUST restore of [MS-CMRP] 3.1.4.3.1.21 has no exception for a missing copy.",
    ),
    AmbiguityID.A39: (
        "not-monitored",
        "[MS-CMRP] 3.1.4.3.1.24 says only MAY, not SHOULD, about monitoring key containers.",
    ),
    AmbiguityID.A44: (
        "should-dominates",
        "Both appear in the same paragraph of [MS-CMRP], and SHOULD is the stronger requirement.",
    ),
}

_DECIDED_BY_OBSERVATION: Decisions = {
    AmbiguityID.A1: (
        "eventual",
        'The log in KB897666 shows captures "due to timer", three seconds apart.',
    ),
    AmbiguityID.A2: (
        "saved",
        "KB174070 says so. No field report confirms or contradicts it.",
    ),
    AmbiguityID.A4: (
        "at-add",
        (
            "KB174070 says so. sqldbadiaries.com (2010) removes a checkpoint and adds it again to "
            "force a fresh copy, but reports no result."
        ),
    ),
    AmbiguityID.A5: (
        "local-tree-captured",
        "It follows from A4: KB174070 makes no exception for an offline resource.",
    ),
    AmbiguityID.A9: (
        "case-insensitive",
        "Microsoft's cleanup script for VMM compares checkpoint names case-insensitively.",
    ),
    AmbiguityID.A23: (
        "allowed",
        (
            "Microsoft's guide to SQL Server key management adds a machine-wide key to one "
            "instance. That a second instance can add it too is inferred."
        ),
    ),
    AmbiguityID.A25: (
        "logged-and-survived",
        (
            'KB188674: event 1024 "can be ignored"; KB316772 and KB310327 report no failure to '
            "come online."
        ),
    ),
    AmbiguityID.A27: (
        "online-without-overwrite",
        (
            "The procedure in KB278464 deletes the checkpoint files and expects the resources to "
            "come online anyway."
        ),
    ),
    AmbiguityID.A29: (
        "like-offline",
        "Microsoft blog (suhde, 2009): edits in the failed state are overwritten.",
    ),
    AmbiguityID.A31: (
        "at-online",
        "sqldbadiaries.com (2010) found the registries of the other nodes stale.",
    ),
    AmbiguityID.A34: (
        "file-per-checkpoint",
        (
            "Microsoft blogs (askcore, 2007; itasupport, 2010) show one numbered file per "
            "checkpoint in a per-resource folder."
        ),
    ),
    AmbiguityID.A45: (
        "not-followed",
        (
            "A published experiment (knandu/control-plane-experiment, docs/day-05.6.md) wrote to "
            "a recreated key, and an orderly move restored the earlier values."
        ),
    ),
}

MSCS_PAGE: Final = named(
    "mscs-page",
    'Microsoft\'s "Checkpointing" page, taken literally: changes are captured immediately.',
    _DECIDED_BY_PAGE,
)
"""Microsoft's "Checkpointing" page, taken literally."""

KB174070: Final = named(
    "kb174070",
    "KB174070: the same as mscs-page, and an orderly offline also saves the checkpoints.",
    _DECIDED_BY_KB174070,
)
"""The older Knowledge Base article, which adds the save at offline."""

MS_CMRP: Final = named(
    "ms-cmrp",
    "The [MS-CMRP] protocol specification: delayed capture, and a restore MUST succeed.",
    _DECIDED_BY_MS_CMRP,
)
"""The [MS-CMRP] protocol specification."""

WINDOWS_OBSERVED: Final = named(
    "windows-observed",
    (
        "Published articles and field reports: capture by timer; a failed restore is logged but "
        "not fatal."
    ),
    _DECIDED_BY_OBSERVATION,
)
"""The default reading, based on published field reports."""

MSCS_READINGS: Final = (MSCS_PAGE, KB174070, MS_CMRP, WINDOWS_OBSERVED)
"""The four readings of Microsoft Cluster Service."""
