"""`clusckpt-review/1`: what the review of a cluster design came to, as JSON.

Every other form of a review (text, Markdown, SARIF, the HTML page, pictures) is made from this one,
so that all of them say the same.
"""

from typing import Final, Literal

import msgspec

from clusckpt_spec.formats.cluster import View

REVIEW_FORMAT: Final = "clusckpt-review/1"

Severity = Literal["now", "one-failure", "two-failures", "owner-change"]
"""When a conflict can lose data: with the groups where they are, after one node failed, after two,
or not before somebody changes a list of possible owners."""

SEVERITIES: Final[tuple[Severity, ...]] = ("now", "one-failure", "two-failures", "owner-change")
"""The severities, worst first."""

AdviceLevel = Literal["warning", "note"]
"""A warning says what could be better, a note what to watch for in a design that may be right."""


class Root(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A checkpoint of a resource: as the design gives it, and the key or container that it is."""

    resource: str
    group: str
    kind: Literal["registry", "crypto"]
    given: str
    root: str
    view: View = "native"


class PairOfRoots(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Two checkpoints that overlap at `key`, and the nodes that can host both resources.

    Without a node they are no conflict, as long as possible owners stay as they are. `failures` is
    how many nodes have to fail until both can be online on one of them; `live` says it in words.
    """

    roots: tuple[Root, Root]
    key: str
    nodes: tuple[str, ...] = ()
    failures: int | None = None
    live: str = ""


class Change(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Something that a step of a witness changed: of a node, a resource or a group."""

    part: str
    of: str
    before: str | None = None
    after: str | None = None


class Step(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A step of a witness: the call, what it returned, what it changed."""

    call: str
    status: str
    changed: tuple[Change, ...] = ()


class Witness(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A run that the reference model executed: in its last step `replaced` loses its data.

    `trace` is the same run as the text of a file in `clusckpt-trace/1`.
    """

    replaced: str
    replacing: str
    node: str
    key: str
    story: str
    steps: tuple[Step, ...]
    trace: str


class NewName(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A checkpoint that gets another name."""

    resource: str
    kind: Literal["registry", "crypto"]
    before: str
    after: str
    view: View = "native"


class NewOwners(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A resource that gets a shorter list of possible owners."""

    resource: str
    group: str
    before: tuple[str, ...]
    after: tuple[str, ...]


class Command(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A command of PowerShell, why it is at its place, and the rule that says so.

    A `text` that begins with `#` says what a person has to do there.
    """

    text: str
    why: str
    rule: str


class Repair(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The changes that end a finding, or in `refusal` why none do.

    `commands` carry them out, in an order in which no data are lost. `fewest` tells whether fewer
    changes are proved not to suffice. `costs` say what is down meanwhile, and what people have to
    do besides; `choices` what else can be done where a key has to keep its name.
    """

    names: tuple[NewName, ...] = ()
    owners: tuple[NewOwners, ...] = ()
    commands: tuple[Command, ...] = ()
    refusal: str = ""
    fewest: bool = False
    costs: tuple[str, ...] = ()
    choices: tuple[str, ...] = ()


class Acceptance(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Who reads a baseline knows why a finding is accepted, and until when (YYYY-MM-DD)."""

    reason: str
    until: str


class Hosted(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Resources whose groups one node owns now; `node` is empty where no file says which."""

    node: str
    resources: tuple[str, ...]


class Finding(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Resources that can replace each other's data over roots that overlap: one thing to repair.

    `fingerprint` stays the same for the same resources and roots, however they are spelled and
    wherever they may run. `conflicts` are the first of `conflict_count`; `apart` are pairs over the
    same roots that no node can both host now. `hosted` has the resources by where they are.
    """

    fingerprint: str
    rule: str
    title: str
    sentence: str
    severity: Severity
    resources: tuple[str, ...]
    roots: tuple[str, ...]
    nodes: tuple[str, ...]
    conflicts: tuple[PairOfRoots, ...] = ()
    conflict_count: int = 0
    apart: tuple[PairOfRoots, ...] = ()
    witness: Witness | None = None
    repair: Repair | None = None
    accepted: Acceptance | None = None
    hosted: tuple[Hosted, ...] = ()


class Advice(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Something that field reports advise against, or a fault that logs or exports show.

    It is no conflict and proves nothing: it says what went wrong elsewhere, and who reported it.
    A `note` never makes a review fail.
    """

    fingerprint: str
    id: str
    title: str
    places: tuple[str, ...]
    reason: str
    advice: str
    source: str
    accepted: Acceptance | None = None
    level: AdviceLevel = "warning"


class Move(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A group whose node fails: it goes to one of `nodes`, or nowhere if there is none."""

    group: str
    owner: str
    nodes: tuple[str, ...]


class Meeting(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Two resources in conflict that are on one node after a failure, or (not `certain`) may be."""

    fingerprint: str
    resources: tuple[str, str]
    nodes: tuple[str, ...]
    certain: bool


class Failure(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What comes of the failure of some nodes at once."""

    failed: tuple[str, ...]
    moves: tuple[Move, ...] = ()
    live: tuple[Meeting, ...] = ()


class Seen(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Something that a log says of a checkpoint, and what it means.

    `line` is where it stands first, `when` how often it was seen and from when to when.
    """

    file: str
    when: str
    sentence: str
    advice: str
    source: str
    line: int | None = None
    rule: str | None = None


class Overwritten(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A key, or a value of it, that the next online changes: what is there now, and then."""

    key: str
    value: str
    now: str
    then: str


class Restore(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What the next online of a resource overwrites on the node that the export `live` is of.

    `key` is empty where no file says it. With `assumed`, nothing says that the saved checkpoint and
    the export are of one key, but there are no others. Unless `whole`, the export was read in part.
    """

    resource: str
    key: str
    live: str
    changes: tuple[Overwritten, ...]
    assumed: bool = False
    whole: bool = True


class FailoverChange(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A key, or a value of it, as `resource` sees it before a move (`now`) and after (`then`)."""

    resource: str
    key: str
    value: str
    now: str
    then: str


class Failover(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A possible move of a group, simulated with the registry contents of both nodes.

    `changes` is complete for the keys in `compared`. `unknown` lists what could not be compared.
    """

    group: str
    source: str
    target: str
    compared: tuple[str, ...] = ()
    changes: tuple[FailoverChange, ...] = ()
    unknown: tuple[str, ...] = ()


class Unread(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Something in a file that could not be read, and why."""

    file: str
    reason: str
    line: int | None = None
    text: str = ""


class UndecidedPair(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Two checkpoints that may be in conflict: the reason says what the design does not.

    `command` gets what is missing, in PowerShell on a node of the cluster, if anything does.
    """

    roots: tuple[Root, Root]
    key: str
    reason: str
    command: str = ""


class NotKnown(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Resources of which nothing is proved, because something is `missing` in the files.

    `command` gets it, in PowerShell on a node of the cluster. Without resources, the files name
    none.
    """

    resources: tuple[str, ...]
    missing: str
    command: str


class Earlier(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A finding of an older review, and what became of it.

    One that `stayed` is in this review under the fingerprint `now`; its severity may be another
    one. One that is `not-known` is in it no more, and `reason` says what is missing to call it
    `ended`.
    """

    fingerprint: str
    resources: tuple[str, ...]
    roots: tuple[str, ...]
    severity: Severity
    became: Literal["ended", "stayed", "not-known"]
    now: str = ""
    reason: str = ""


class Since(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """This review beside an older one: its `new` findings by fingerprint, and all older ones."""

    file: str
    new: tuple[str, ...] = ()
    earlier: tuple[Earlier, ...] = ()


class ReviewDocument(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A whole review.

    `status` is the exit status. `free` are the resources proved to have no key collision, and
    `not_known` those of which the files do not say enough for that.
    `seen` is what logs say of checkpoints, and `restores` what the next online would overwrite.
    `failures` say what comes of nodes that fail, `assumptions` what was taken for granted, and
    `notes` what to do about a baseline. `since` compares it with an older review.
    `failovers` lists the values that each possible move changes, given registry contents per node.
    """

    format: Literal["clusckpt-review/1"]
    cluster: str
    files: tuple[str, ...]
    reading: str
    status: int
    nodes: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()
    advice: tuple[Advice, ...] = ()
    failures: tuple[Failure, ...] = ()
    seen: tuple[Seen, ...] = ()
    restores: tuple[Restore, ...] = ()
    undecided: tuple[UndecidedPair, ...] = ()
    unreadable: tuple[Unread, ...] = ()
    free: tuple[str, ...] = ()
    assumptions: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    not_known: tuple[NotKnown, ...] = ()
    since: Since | None = None
    failovers: tuple[Failover, ...] = ()
