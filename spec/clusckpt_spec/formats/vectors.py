"""`clusckpt-vectors/1`: sequences of events with all their allowed results.

A case has an initial cluster, a list of events, and the complete set of results that the rules
allow after each event. An implementation in any language passes if each of its results is in the
set.
"""

from typing import Annotated, Final, Literal

import msgspec

from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.values import ByteCount, WrittenTree

VECTORS_FORMAT: Final = "clusckpt-vectors/1"
VECTORS_MANIFEST: Final = "clusckpt-vectors-manifest/1"

Index = Annotated[int, msgspec.Meta(ge=0)]
"""A zero-based index into one of the file's lists."""

CaseID = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{12}$")]
"""The first 12 hexadecimal digits of the SHA-256 hash of `file`, the initial state and steps."""

Digest = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{64}$")]
"""SHA-256 in hexadecimal."""


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class Start(_Part, frozen=True):
    """The initial state of the cluster, in the form of a trace header.

    `watch` lists what to observe after each event, as the parameters of `observe`.
    """

    cluster: Cluster
    watch: ObserveParams
    registry: dict[str, WrittenTree] = {}
    containers: dict[str, dict[str, str]] = {}


class Result(_Part, frozen=True):
    """An allowed result: any of the listed statuses, together with this observation.

    `returned` contains status numbers, or `failing` for any status other than success and pending.
    `observed` is an index into the file's `observations`. For a control code that lists
    checkpoints, `listed` contains groups of strings: the groups are ordered, and the strings within
    a group are not. `sizes` lists the allowed values of lpcbBytesReturned.
    """

    returned: tuple[int | Literal["failing"], ...]
    observed: Index
    listed: tuple[tuple[str, ...], ...] | None = None
    sizes: tuple[ByteCount, ...] = ()


class NearMiss(_Part, frozen=True):
    """A forbidden result that violates `rule`. `bug` is its source: a planted bug or a trace."""

    returned: tuple[int | Literal["failing"], ...]
    observed: Index
    rule: str
    bug: str
    listed: tuple[tuple[str, ...], ...] | None = None
    sizes: tuple[ByteCount, ...] = ()


class Step(_Part, frozen=True):
    """An event and every result that is allowed, given the observations so far.

    The case continues from the allowed result at index `chosen`. An implementation that produces a
    different allowed observation conforms, and the remaining steps do not apply to it. `forbidden`
    has examples of wrong results.
    """

    event: AnyEvent
    allowed: tuple[Result, ...]
    chosen: Index
    forbidden: tuple[NearMiss, ...] = ()


class Case(_Part, frozen=True):
    """A sequence of steps from one of the file's initial states.

    `readings` lists the readings that allow exactly these results, and `rules` the rules that
    determine them. `ambiguities` lists the ambiguities for which a different choice in the first
    reading would change the results. `kills` lists the planted bugs that fail this case regardless
    of their nondeterministic choices. The first `steps_without_stored` steps list every allowed
    result also for an implementation that does not show whether it has stored a copy yet.
    """

    id: CaseID
    title: str
    start: str
    readings: tuple[str, ...]
    rules: tuple[str, ...]
    steps: tuple[Step, ...]
    ambiguities: tuple[str, ...] = ()
    kills: tuple[str, ...] = ()
    steps_without_stored: Index = 0


class VectorFile(_Part, frozen=True):
    """All cases on one subject. Initial states and observations are shared between the cases.

    `statuses` maps status names to numbers, where -1 is any failure. `starts` has the initial
    states by name. In `observations`, a watched item that does not exist is null or omitted, and
    `logged` has every log entry.
    """

    format: Literal["clusckpt-vectors/1"]
    file: str
    title: str
    statuses: dict[str, int]
    starts: dict[str, Start]
    observations: tuple[Observation, ...]
    cases: tuple[Case, ...]


class ListedFile(_Part, frozen=True):
    """A file in the manifest. `rules` gives its number of cases for each rule."""

    cases: int
    steps: int
    bytes: int
    sha256: Digest
    rules: dict[str, int]


class Coverage(_Part, frozen=True):
    """The number of cases per rule, event, action, status, choice, reading and planted bug.

    `actions` refers to actions of the transition system. `choices` refers to the ambiguity choices
    that a case depends on, written as `A1=immediate`.
    """

    rules: dict[str, int]
    events: dict[str, int]
    actions: dict[str, int]
    statuses: dict[str, int]
    choices: dict[str, int]
    readings: dict[str, int]
    bugs: dict[str, int]


class VectorManifest(_Part, frozen=True):
    """The manifest of a folder of vectors."""

    format: Literal["clusckpt-vectors-manifest/1"]
    cases: int
    files: dict[str, ListedFile]
    coverage: Coverage
