"""Readings for other vendors' products, based on their published documentation.

Where a vendor is silent, the reading keeps the default choice, which describes MSCS. That is an
assumption about the product, not a statement by its vendor.
"""

from typing import Final

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings.named import Decisions, named
from clusckpt_spec.readings.record import Product

__all__ = ["LIVE_PAIR", "VCS_REGREP"]

_DECIDED_BY_REGREP: Decisions = {
    AmbiguityID.A1: (
        "eventual",
        (
            "Veritas RegRep agent: a separate process logs changes to the shared disk while the "
            "resource is online, so the capture follows the change."
        ),
    ),
    AmbiguityID.A6: (
        "succeeds-empty",
        "Veritas RegRep agent: a key that is to be replicated need not exist yet.",
    ),
    AmbiguityID.A31: (
        "at-online",
        "Veritas RegRep agent: keys are restored when the resource comes online after failover.",
    ),
}

VCS_REGREP: Final = named(
    "vcs-regrep",
    "Veritas / InfoScale VCS, RegRep agent: changes logged to the shared disk, at most 63 keys.",
    _DECIDED_BY_REGREP,
    Product(most_checkpoints=63),
    {
        "restore-same-node": (
            "Veritas RegRep agent, RestoreLocally: it is configurable, and no default is "
            "documented in the available sources. This reading uses the MSCS behaviour. For the "
            "other setting, set restore-same-node to false in a reading file."
        ),
        "restore-force": "Veritas RegRep agent, ForceRestore: the documented default is 0.",
        "most-checkpoints": (
            "Veritas RegRep agent: with more than 63 keys the state of the resource is UNKNOWN."
        ),
    },
)
"""Veritas RegRep; ExcludeKeys and IgnoreSubKeys are set for each design, in a reading file."""

_DECIDED_FOR_A_PAIR: Decisions = {
    AmbiguityID.A1: (
        "eventual",
        (
            "EMC RepliStor: changes are sent in real time after the first synchronisation, so the "
            "capture follows the change."
        ),
    ),
    AmbiguityID.A31: (
        "eager",
        (
            "Neverfail and vCenter Heartbeat: protected keys are continuously synchronised with "
            "the registry of the passive node."
        ),
    ),
}

LIVE_PAIR: Final = named(
    "live-pair",
    "Neverfail, vCenter Heartbeat, RepliStor: continuous replication to the peer's registry.",
    _DECIDED_FOR_A_PAIR,
    Product(restore_when="continuous"),
    {
        "restore-when": (
            "Neverfail and vCenter Heartbeat: replication is continuous and there is no restore "
            "step; when replication starts, all protected keys and values are compared."
        ),
    },
)
"""Products that continuously replicate the registry to a second node."""
