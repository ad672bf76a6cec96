"""The `clusckpt-certificates/1` format: the manifest and the recorded runs.

The engine writes these structures, and the re-check reads them. Their docstrings are the
descriptions in the JSON Schema.
"""

from typing import Annotated, Any, Literal

import msgspec

CERTIFICATES_FORMAT: Literal["clusckpt-certificates/1"] = "clusckpt-certificates/1"
"""The format of a manifest and of the directory that it describes."""

MANIFEST = "manifest.json"
"""The name of the manifest in its directory."""

Name = Annotated[str, msgspec.Meta(min_length=1, max_length=300)]
Hash = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{64}$")]
Path = Annotated[
    str, msgspec.Meta(pattern=r"^((unsat|sat)/[0-9a-f]{16}\.smt2|runs/[0-9a-f]{16}\.json)$")
]
Number = Annotated[int, msgspec.Meta(ge=0, le=1_000_000)]
Size = Annotated[int, msgspec.Meta(ge=1, le=8)]

Expected = Literal["unsat", "sat", "executes"]
"""The expected result of a file: a solver result, or `executes` for a run."""


class Record(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True, omit_defaults=True
):
    """The base of all structures of the format. Unknown fields are errors."""


class Sizes(Record, frozen=True, kw_only=True):
    """The finite scope of a run: the number of elements in each sort."""

    node: Size
    resource: Size
    key: Size
    data: Size


class RunStep(Record, frozen=True, kw_only=True):
    """An action and its arguments, given as element numbers."""

    action: Name
    elements: tuple[Number, ...] = ()


class Happens(Record, tag="happens", tag_field="what", frozen=True, kw_only=True):
    """The run executes `action` in step number `step`."""

    action: Name
    step: Number


class Met(Record, tag="met", tag_field="what", frozen=True, kw_only=True):
    """All premises of `invariant` hold for `elements` after `step` steps."""

    invariant: Name
    elements: tuple[Number, ...] = ()
    step: Number


class Applies(Record, tag="applies", tag_field="what", frozen=True, kw_only=True):
    """All premises of `theorem` hold for `elements` in step number `step`."""

    theorem: Name
    elements: tuple[Number, ...] = ()
    step: Number


class Breaks(Record, tag="breaks", tag_field="what", frozen=True, kw_only=True):
    """The final state of the run violates `invariant`.

    If `without` names a premise, the invariant is that of the run's reading with this premise
    removed. It must hold before the last step, unless the run starts from an initial state. If
    `without` is absent, the invariant is taken as any reading states it, and the run shows that its
    own reading does not guarantee it.
    """

    invariant: Name
    without: Name | None = None


class Stuck(Record, tag="stuck", tag_field="what", frozen=True, kw_only=True):
    """`action` is not enabled for `elements` in the final state of the run."""

    action: Name
    elements: tuple[Number, ...] = ()


RunClaim = Happens | Met | Applies | Breaks | Stuck
"""The claim that a run demonstrates."""


class Run(Record, frozen=True, kw_only=True):
    """A run in a finite scope: tables for the rigid symbols and first state, then the steps.

    A table is an element number, a Boolean, or a list with one table for each value of the symbol's
    next argument. `start` is `initial` if the first state is an initial state, and `promised` if it
    is any state that satisfies the reading's invariants.
    """

    specification: Name
    reading: Name
    sizes: Sizes
    rigid: dict[Name, Any]
    state: dict[Name, Any]
    start: Literal["initial", "promised"]
    steps: tuple[RunStep, ...] = ()
    shows: RunClaim


class File(Record, frozen=True, kw_only=True):
    """A certificate file, its SHA-256 hash and its expected result."""

    path: Path
    sha256: Hash
    expected: Expected


class Certificate(Record, frozen=True, kw_only=True):
    """A proof obligation and its files. Obligations with the same formula share a file."""

    name: Name
    kind: Name
    rules: tuple[Name, ...] = ()
    reading: Name
    specification: Name
    files: Annotated[tuple[Path, ...], msgspec.Meta(min_length=1, max_length=2)]


class Solver(Record, frozen=True, kw_only=True):
    """The name and version of the solver that produced the expected results."""

    name: Name
    version: Name


class Manifest(Record, frozen=True, kw_only=True):
    """All proof obligations for the listed readings, and every other file in the folder."""

    format: Literal["clusckpt-certificates/1"]
    generator: Name
    solver: Solver
    readings: tuple[Name, ...]
    specification: Hash | None = None
    """The `expectation.fingerprint` of the specification that produced the certificates."""
    files: tuple[File, ...]
    obligations: tuple[Certificate, ...]
