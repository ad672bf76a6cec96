"""Vector IDs depend only on the contents of a case, and the ledger accounts for every ID."""

from hashlib import sha256

import msgspec

from clusckpt.testkit.vectors.bundled import (
    Ledger,
    committed,
    extended_ledger,
    folder,
    ledger,
    ledger_mismatches,
)
from clusckpt.testkit.vectors.cases import ID_DIGITS
from clusckpt_spec.formats.vectors import Case, VectorFile


def identity(file: VectorFile, case: Case) -> str:
    """The ID that a case must have, from the committed file alone."""

    def seen(place: int) -> str:
        return msgspec.json.encode(file.observations[place]).decode()

    steps = [
        [
            step.event,
            [[one.returned, seen(one.observed), one.listed, one.sizes] for one in step.allowed],
            seen(step.allowed[step.chosen].observed),
        ]
        for step in case.steps
    ]
    said = (
        file.file.encode()
        + msgspec.json.encode(file.starts[case.start])
        + msgspec.json.encode(steps)
    )
    return sha256(said).hexdigest()[:ID_DIGITS]


def test_every_id_is_derived_from_case_content() -> None:
    wrong = [
        case.id
        for file in committed().values()
        for case in file.cases
        if identity(file, case) != case.id
    ]

    assert wrong == []


def test_removing_an_allowed_result_changes_the_id() -> None:
    file = committed()["capture.json"]
    case = next(one for one in file.cases if len(one.steps[-1].allowed) > 1)
    step = case.steps[-1]
    less = msgspec.structs.replace(
        case,
        steps=(
            *case.steps[:-1],
            msgspec.structs.replace(step, allowed=step.allowed[:-1], chosen=0),
        ),
    )

    assert identity(file, less) != case.id


def test_ids_are_unique_and_in_the_ledger() -> None:
    """No two cases have one ID, and the ledger has exactly those and the withdrawn ones."""
    ids = [case.id for file in committed().values() for case in file.cases]

    assert len(ids) == len(set(ids))
    assert ledger_mismatches(ledger(), set(ids)) == []


def test_id_removed_without_a_reason_is_detected() -> None:
    """The missing ID is reported, and extending the ledger keeps it."""
    known = Ledger(("a", "b"))

    assert ledger_mismatches(known, {"a"}) == ["b was removed without a reason in the ledger"]
    assert msgspec.json.decode(extended_ledger(known, {"c"}), type=Ledger).ids == ("a", "b", "c")


def test_the_manifest_has_the_hashes() -> None:
    """The SHA-256 and the size of every file are those in the manifest."""
    manifest = msgspec.json.decode(folder().joinpath("manifest.json").read_bytes())
    for name, listed in manifest["files"].items():
        content = folder().joinpath(name).read_bytes()

        assert sha256(content).hexdigest() == listed["sha256"]
        assert len(content) == listed["bytes"]
