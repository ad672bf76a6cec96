"""`clusckpt-fleet/1`: what the reviews of many clusters came to, as tables and a summary.

Each table has rows that are all alike, for tools that read tables: nothing in them is left out.
"""

from typing import Final, Literal

import msgspec

from clusckpt_spec.formats.review import Severity

FLEET_FORMAT: Final = "clusckpt-fleet/1"

Graded = Severity | Literal["advice", "note"]
"""How bad a finding is. Advice proves nothing, and a note never makes a review fail."""


class ClusterRow(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A cluster of a fleet: a row of `clusters`.

    `cluster` is its place below the folder of the fleet, and no two rows have the same. `name` is
    what its files call it, if they do. `status` is the exit status of its review. Findings are
    counted by severity, those that a baseline accepts apart; `worst` is empty without any. Of
    `not_known` resources nothing is proved, because the files do not say enough.
    `error` says why nothing of it could be reviewed, and `reasons` why the rest is open, the first
    of them. `seconds` is how long the review took. The same `fingerprint` means the same files,
    terms and version, and is empty if the review did not end. `alerts` are the warnings in the
    headline of its review, such as a failed restore or a missing checkpoint.
    """

    format: Literal["clusckpt-fleet/1"]
    cluster: str
    name: str = ""
    files: tuple[str, ...] = ()
    status: int = 3
    worst: Graded | Literal[""] = ""
    now: int = 0
    one_failure: int = 0
    two_failures: int = 0
    owner_change: int = 0
    advice: int = 0
    notes: int = 0
    accepted: int = 0
    undecided: int = 0
    unreadable: int = 0
    error: str = ""
    reasons: tuple[str, ...] = ()
    seconds: float = 0.0
    fingerprint: str = ""
    not_known: int = 0
    alerts: tuple[str, ...] = ()


class FindingRow(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A finding, or a piece of advice, about one cluster: a row of `findings`.

    `rule` is the ID of the rule or of the advice. `resources` are those in conflict, or the places
    that the advice is about; `keys` are the roots that they share. `accepted` says why a baseline
    accepts it. `repair` has the commands that end it, in order.
    """

    format: Literal["clusckpt-fleet/1"]
    cluster: str
    fingerprint: str
    severity: Graded
    rule: str
    title: str
    resources: tuple[str, ...]
    keys: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()
    conflicts: int = 0
    accepted: str = ""
    repair: tuple[str, ...] = ()


class SeverityCount(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """How many clusters have a finding of a severity, and how many findings that are."""

    severity: Graded
    clusters: int
    findings: int


class SharedKey(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A key that resources share in several clusters; the first of these are named."""

    key: str
    clusters: int
    examples: tuple[str, ...]


class SameName(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Clusters of one name: probably one cluster, exported several times."""

    name: str
    clusters: tuple[str, ...]


class FleetSummary(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A whole fleet at a glance.

    `status` is the exit status. Of all `clusters`, so many `fail`, are `open` (of which `unusable`
    could not be read at all) or `hold`. `listed` are the first that somebody should look at, the
    worst first, and `findings` are those of the first of these. `alerts` counts the clusters with
    each headline warning.
    """

    format: Literal["clusckpt-fleet/1"]
    folder: str
    status: int
    clusters: int
    fail: int
    open: int
    hold: int
    unusable: int
    severities: tuple[SeverityCount, ...] = ()
    keys: tuple[SharedKey, ...] = ()
    names: tuple[SameName, ...] = ()
    listed: tuple[ClusterRow, ...] = ()
    findings: tuple[FindingRow, ...] = ()
    alerts: dict[str, int] = {}
