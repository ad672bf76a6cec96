"""`clusckpt-fleet/1`: the results of reviewing many clusters, as tables and a summary.

All rows of a table have the same fields and omit none, so that tools can load them as tables.
"""

from typing import Final, Literal

import msgspec

from clusckpt_spec.formats.review import Severity

FLEET_FORMAT: Final = "clusckpt-fleet/1"

Graded = Severity | Literal["advice", "note"]
"""The severity of a finding, or the level of advice. A note never fails a review."""


class ClusterRow(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One cluster of a fleet: a row of the `clusters` table.

    `cluster` is its unique path within the fleet folder, with forward slashes. `name` is the
    cluster name in its `files`, if any. `status` is the exit status of its review. `now`,
    `one_failure`, `two_failures` and `owner_change` count findings by severity, and `worst` is the
    highest, or empty. `advice` and `notes` count warnings and notes. Those that a baseline accepts
    count only in `accepted`. `undecided` counts pairs of checkpoints, `unreadable` parts of files,
    and `not_known` the resources for which the files cannot rule out a collision.

    `error` explains why the cluster could not be reviewed at all. `reasons` lists the first reasons
    why the review is inconclusive. `seconds` is the duration of the review. `fingerprint`
    identifies the files, options and clusckpt version, and is empty if the review did not finish.
    `alerts` lists the headline warnings, such as a failed restore. `errors` lists the missing parts
    of the review. With errors or without a fingerprint, the next run reviews the cluster again.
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
    errors: tuple[str, ...] = ()


class FindingRow(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A finding or warning for one cluster: a row of the `findings` table.

    `fingerprint` is the ID that a baseline uses. `rule` and `title` name the rule or the warning.
    `resources` lists the colliding resources, or the places that the warning applies to. `keys`
    lists the shared roots, `nodes` those that can host both resources, and `conflicts` counts the
    colliding pairs. `accepted` is the baseline's reason. `repair` lists its commands, in order,
    without the checks of the repair script, and `changes` says in words what they do. Of the
    warnings, only a loss has `changes`.
    If the finding is more severe than what the cluster has today, `differences` says why.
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
    differences: tuple[str, ...] = ()
    changes: tuple[str, ...] = ()


class SeverityCount(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The number of clusters and findings with one severity."""

    severity: Graded
    clusters: int
    findings: int


class SharedKey(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A key that resources share in several clusters. `examples` names the first few clusters."""

    key: str
    clusters: int
    examples: tuple[str, ...]


class SameName(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Clusters with the same name, which are probably several exports of one cluster."""

    name: str
    clusters: tuple[str, ...]


class FleetSummary(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The summary of a fleet review.

    `status` is the exit status. `clusters` is the total, divided into `fail`, `open` (inconclusive)
    and `hold` (passed). `unusable` counts the open clusters that could not be read at all. `listed`
    contains the clusters that most need attention, worst first, and `findings` the findings of the
    first of those. `severities` has the totals, `keys` the widely shared keys, and `names` the
    repeated cluster names. `alerts` counts the clusters with each headline warning. `errors` lists
    the outputs that are missing because of an error. `accepted` counts the findings and warnings
    that a baseline accepts, and `notes` names those whose acceptance has expired. `passed` names
    clusters that are not `listed`, and `keys_left_out` counts the shared keys that `keys` lacks.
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
    errors: tuple[str, ...] = ()
    accepted: int = 0
    notes: tuple[str, ...] = ()
    passed: tuple[str, ...] = ()
    keys_left_out: int = 0
