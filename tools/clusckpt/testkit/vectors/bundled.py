"""Load the committed test vectors, their manifest and their ID ledger, and describe a case."""

from collections.abc import Iterator
from functools import cache
from importlib import resources
from importlib.resources.abc import Traversable
from typing import Any

import msgspec

from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.vectors import Case, NearMiss, Result, Step, VectorFile, VectorManifest

MANIFEST_NAME = "manifest.json"
LEDGER_NAME = "ledger.json"


class Ledger(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Every vector ID that was ever published, with the reason for each withdrawn one.

    An ID is a hash of its case, so it can be withdrawn but can never change its meaning.
    """

    ids: tuple[str, ...]
    withdrawn: dict[str, str] = {}


class UnknownCase(LookupError):
    """No committed test vector has the requested ID."""


def folder() -> Traversable:
    """Return the folder of the committed vector files."""
    return resources.files("clusckpt").joinpath("data", "vectors")


def shipped() -> dict[str, bytes]:
    """Return the files to export to another project: vectors, manifest, ledger and runners.

    >>> sorted(name for name in shipped() if not name.endswith(".json"))
    ['runner.c', 'runner.mjs']
    """
    runners = resources.files("clusckpt").joinpath("data", "runners")
    return {
        file.name: file.read_bytes()
        for place in (folder(), runners)
        for file in place.iterdir()
        if file.is_file()
    }


@cache
def committed_manifest() -> VectorManifest:
    """Load the committed manifest.

    >>> committed_manifest().cases >= 2000
    True
    """
    return msgspec.json.decode(folder().joinpath(MANIFEST_NAME).read_bytes(), type=VectorManifest)


@cache
def committed() -> dict[str, VectorFile]:
    """Load the committed vector files, keyed by file name.

    >>> committed()["capture.json"].file
    'capture'
    """
    return {
        name: msgspec.json.decode(folder().joinpath(name).read_bytes(), type=VectorFile)
        for name in committed_manifest().files
    }


@cache
def ledger() -> Ledger:
    """Load the committed ledger.

    >>> ledger().withdrawn.keys() <= set(ledger().ids)
    True
    """
    return msgspec.json.decode(folder().joinpath(LEDGER_NAME).read_bytes(), type=Ledger)


def find_case(identity: str) -> tuple[VectorFile, Case]:
    """Return the committed case with an ID, and the file that contains it.

    Raises:
        UnknownCase: if no case has that ID.

    >>> find_case("none")
    Traceback (most recent call last):
    ...
    clusckpt.testkit.vectors.bundled.UnknownCase: unknown test vector ID 'none'; ...
    """
    for file in committed().values():
        for case in file.cases:
            if case.id == identity:
                return file, case
    message = (
        f"unknown test vector ID {identity[:60]!r}; an ID has 12 hexadecimal digits (list "
        "them with `clusckpt vectors --list`)"
    )
    raise UnknownCase(message)


def extended_ledger(known: Ledger, ids: set[str]) -> bytes:
    """Return the contents of the ledger file with these IDs added."""
    every = Ledger(tuple(sorted({*known.ids, *ids})), known.withdrawn)
    return msgspec.json.format(msgspec.json.encode(every), indent=1) + b"\n"


def ledger_mismatches(known: Ledger, ids: set[str]) -> list[str]:
    """Return a message for each mismatch between the ledger and the generated IDs.

    >>> ledger_mismatches(Ledger(("a", "b"), {"b": "wrong"}), {"a", "c"})
    ['c is not in the ledger']
    >>> ledger_mismatches(Ledger(("a", "b"), {"b": "wrong"}), {"b"})
    ['a was removed without a reason in the ledger', 'b is withdrawn but still generated']
    """
    gone = {*known.ids} - ids - {*known.withdrawn}
    return [
        *(f"{case_id} was removed without a reason in the ledger" for case_id in sorted(gone)),
        *(f"{case_id} is not in the ledger" for case_id in sorted(ids - {*known.ids})),
        *(
            f"{case_id} is withdrawn but still generated"
            for case_id in sorted(ids & {*known.withdrawn})
        ),
    ]


Flat = dict[str, str]
"""An observation as a mapping from each item's location to its value."""


def describe_case(file: VectorFile, case: Case) -> Iterator[str]:
    """Yield a readable description of a case, showing what each result changes."""
    yield f"{case.id}  {case.title} ({file.title})"
    yield f"readings: {', '.join(case.readings)}"
    yield f"rules: {', '.join(case.rules)}"
    yield f"ambiguities: {', '.join(case.ambiguities) or 'none'}"
    yield f"detects planted bugs: {', '.join(case.kills) or 'none'}"
    cluster = file.starts[case.start].cluster
    yield f"start: {case.start}, nodes {', '.join(cluster.nodes)}"
    before: Flat = {}
    for number, step in enumerate(case.steps, start=1):
        yield f"{number}. {step.event}"
        yield from _results(file, step, before)
        before = flat(file.observations[step.allowed[step.chosen].observed])


def _results(file: VectorFile, step: Step, before: Flat) -> Iterator[str]:
    for place, result in enumerate(step.allowed):
        mark = "->" if place == step.chosen else "  "
        yield f"   {mark} may return {_answer(result)}: {_changes(file, result, before)}"
    for miss in step.forbidden:
        found = _changes(file, miss, before)
        yield f"      must not return {_answer(miss)}: {found} [{miss.rule}, {miss.bug}]"


def _answer(result: Result | NearMiss) -> str:
    listed = "" if result.listed is None else f" and list {[*sum(result.listed, ())]}"
    return " or ".join(str(status) for status in result.returned) + listed


def _changes(file: VectorFile, result: Result | NearMiss, before: Flat) -> str:
    after = flat(file.observations[result.observed])
    changed = [
        f"{location} = {now}" for location, now in after.items() if before.get(location) != now
    ]
    gone = [f"{location} is removed" for location in before if location not in after]
    return "; ".join(changed + gone) or "no change"


def flat(observation: Observation) -> Flat:
    """Flatten an observation to one entry per observed item.

    >>> flat(Observation(states={"A": "Online"}, owners={"G": "N1"}))
    {'states A': 'Online', 'owners G': 'N1'}
    """
    return dict(_flat("", msgspec.to_builtins(observation)))


def _flat(location: str, part: Any) -> Iterator[tuple[str, str]]:  # noqa: ANN401 - any JSON
    if isinstance(part, dict) and part:
        for name, entry in part.items():
            yield from _flat(f"{location} {name}".strip(), entry)
    elif part is None:
        yield location, "absent"
    elif isinstance(part, (list, tuple)):
        yield location, ", ".join(map(str, part)) or "none"
    else:
        yield location, str(part)
