"""`clusckpt-trace/1`: a record of cluster events, as JSON Lines.

The first line is a header with the initial cluster. Each further line is one event, with its return
status and the observations made right after it. Anything not observed is omitted.
"""

from typing import Annotated, Any, Final, Literal

import msgspec

from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import ByteCount, HexBytes, WrittenTree, WrittenValue

TRACE_FORMAT: Final = "clusckpt-trace/1"

LEAST_STATUS = -(2**31)
MOST_STATUS = 2**32 - 1
"""The largest status. A status has 32 bits, and tools print it signed or unsigned."""

UNKNOWN: Final = "unknown"
"""In place of a status: the call may or may not have taken effect."""

ObservedKey = dict[str, WrittenValue | None] | None
"""The observed values of a key, where null is a missing value, or null for a missing key."""

ObservedTree = dict[str, ObservedKey]
"""Observed keys by path. Keys and values that are not listed were not observed."""

Outcome = Literal["reported", "inferred"]

Missing = events.Missing
"""The kinds of events that a trace may omit.

They are registry writes; online, offline and failure; moves, crashes and joins; and opened keys and
revoked permissions.
"""

Seconds = Annotated[float, msgspec.Meta(ge=0)]
"""Seconds since an arbitrary origin, on the clock of the line."""

Clock = Annotated[str, msgspec.Meta(min_length=1, max_length=255)]
"""The name of a clock."""

OwnChoice = Literal[
    "A6 succeeds-empty",
    "A8 normalised",
    "A8 stored-as-given",
    "A10 native-first-only",
    "A11 plain-kind-only",
    "A20 same-checkpoint",
    "A21 first-two-separators",
    "A22 refused",
    "A33 kept-until-offline",
    "A41 listed-without-copy",
    "A25 fatal",
    "A25 logged-and-survived",
    "A26 all-or-nothing",
    "A28 good-copy-kept",
    "A27 fatal",
    "A30 at-move",
    "A31 eager",
    "A43 since-2008",
    "A35 all-cpt",
    "A35 all-cpr",
    "A37 all-may-be-waived",
    "A43 before-2008",
]
"""An ambiguity and a choice that no document rules out."""

BuiltInReading = Literal[
    "mscs-page", "kb174070", "ms-cmrp", "windows-observed", "vcs-regrep", "live-pair"
]
"""The name of a built-in reading."""


class ConformSettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """How `clusckpt conform` checked a trace: it allowed whatever no document forbids.

    `own_choices` lists, by reading, the choices in which the implementation differs from it.
    `settled` is true if each call has finished by the end of its line, as an adapter promises.
    `all_choices` is true if the run ruled out every further choice. Releases up to 0.6.0 could miss
    one, so `clusckpt check` completes their lists.
    `tries_choices` is true if the run adopted no choices, and reported one as `unspecified`.
    `is_class` is true if the system was a Python class. Its restore of the database moves every
    group that the node can host, and nothing starts or moves unseen between its calls.
    """

    own_choices: dict[str, tuple[OwnChoice, ...]] = {}
    settled: bool = False
    all_choices: bool = False
    tries_choices: bool = False
    is_class: bool = False


class Header(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The first line of a trace: its source and the initial state of the cluster.

    `outcome` states whether the source reported the results or they were inferred. `registry` gives
    each node's registry contents, and `containers` its machine key containers and their keys.
    Initially, every node is up, every resource is offline on its group's owner, and the stored copy
    of each checkpoint equals the owner's tree.

    `missing` lists the kinds of event that the source logs incompletely or not at all. `skew` is
    the maximum difference between two clocks, in seconds. If it is omitted, the lines are in
    chronological order, unless one has `done`, `Started` or `Stopped`: then the clocks agree.
    `conform` is present in traces that `clusckpt conform` saved.
    `capture_delay` is the longest time, in seconds, that the capture of a change can take.
    `pending_timeout` is the longest time, in seconds, that a start, a stop or the detection of a
    crash can take, unless lines show a longer one.
    `reading` is the reading that the source follows. `clusckpt check` tries it if the default
    reading does not pass the trace, except for `ms-cmrp`, which allows data loss.
    `from_test` is set in the trace of a test with `checkpoint_oracle`, so that `clusckpt check`
    judges it as a test and not as a log. `allow_untested` is set if that test passes even if this
    trace shows nothing.
    """

    format: Literal["clusckpt-trace/1"]
    cluster: Cluster
    title: str = ""
    source: str = ""
    incident: str | None = None
    outcome: Outcome = "reported"
    registry: dict[str, WrittenTree] = {}
    containers: dict[str, dict[str, str]] = {}
    missing: tuple[Missing, ...] = ()
    skew: Seconds | None = None
    conform: ConformSettings | None = None
    capture_delay: Seconds | None = None
    pending_timeout: Annotated[float, msgspec.Meta(gt=0)] | None = None
    reading: BuiltInReading | None = None
    from_test: bool = False
    allow_untested: bool = False


class LoggedEvent(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """An event log entry: its event ID, and the resource and key or container that it names."""

    id: int
    resource: str | None = None
    about: str | None = None


class LostLines(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A line by which a logger says that it has lost others. It adds to the header's `missing`."""

    missing: tuple[Missing, ...]


class Observation(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The state observed immediately after an event.

    `states` is indexed by resource, `owners` by group, and `registry` and `containers` by node.
    `stored` contains stored copies by resource and root (null if there is none). `checkpoints`
    contains, by resource, the complete list that the GET control code returned, in any order.
    `output` is the output buffer of this line's control code in hexadecimal, and `bytes_returned`
    is lpcbBytesReturned. `groups` contains group states. `logged` contains event log entries since
    the previous line, and may be incomplete. `backup_files` lists the files of each backup by path.
    With `exact`, each key in `registry` and `stored` has no values other than those listed.
    `whole_tree` implies `exact`, and that each listed key has no subkeys, at any depth, other than
    the listed keys and their ancestors. Such an ancestor has no values unless it is listed too.
    `exact: false` states that values and subkeys may be left out, and `whole_tree: false` that
    subkeys may. Without either, a trace that leaves out a value which had to survive is undecided.
    """

    states: dict[str, str] = {}
    owners: dict[str, str] = {}
    registry: dict[str, ObservedTree] = {}
    containers: dict[str, dict[str, str | None]] = {}
    stored: dict[str, dict[str, ObservedTree | None]] = {}
    checkpoints: dict[str, tuple[str, ...]] = {}
    output: HexBytes | None = None
    bytes_returned: ByteCount | None = None
    groups: dict[str, str] = {}
    logged: tuple[LoggedEvent, ...] | None = None
    backup_files: dict[str, tuple[str, ...]] = {}
    exact: bool | None = None
    whole_tree: bool | None = None

    @property
    def is_poll(self) -> bool:
        """Whether it has the state of a resource or group, or the owner of a group."""
        return bool(self.states or self.groups or self.owners)


class Moment(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The timestamp of a line, the clock that produced it, and the user's own data.

    `at` is when the call began and `done` when it returned, each as a number of seconds or as an
    ISO 8601 date and time. The call takes effect in between.
    """

    at: Seconds | str | None = None
    clock: Clock | None = None
    extra: Any = None
    done: Seconds | str | None = None


class Pairing(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The ID of a call that is logged in two lines: as `begin` before it, and as `end` after it.

    Both lines have the call, its parameters and their own `at`. They are read as one `TraceLine`.
    A call without its second line has an unknown outcome.
    """

    begin: int | str | None = None
    end: int | str | None = None


class TraceLine(msgspec.Struct, frozen=True):
    """One line after the header: the event, the status it returned, what was observed.

    In the file, the fields of the event are beside the others. `number` is the line's number,
    counted from 1. The call takes effect between `at` and `done`, by the `clock` of that name, such
    as a node's. The order of two lines of different clocks is known only if they are further apart
    than the skew of the header. `extra` is the user's own data, which no check reads.
    `file` tells the files of one trace apart: equal times have an order only within one.
    `first_number` is that of the first line, if the call has two.
    """

    number: int
    event: AnyEvent
    returned: int | str | None = None
    observed: Observation | None = None
    at: float | None = None
    clock: str | None = None
    extra: Any = None
    done: float | None = None
    file: int = 0
    first_number: int = 0


class Trace(msgspec.Struct, frozen=True):
    """A whole trace."""

    header: Header
    lines: tuple[TraceLine, ...]
