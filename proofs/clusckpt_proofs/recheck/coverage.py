"""Check that a manifest covers every obligation and rule that the specification requires."""

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from clusckpt_proofs.recheck.checking import Task
from clusckpt_proofs.recheck.expectation import SPECIFICATIONS, required_obligations, required_rules
from clusckpt_proofs.recheck.findings import Finding, Unusable, difference, disagreement
from clusckpt_proofs.recheck.records import Certificate, Manifest
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RULES


def require_readings(manifest: Manifest) -> None:
    """Reject a manifest with readings that are not built in, since it cannot be compared.

    Raises:
        Unusable: if the manifest lists no readings or an unknown one.
    """
    unknown = sorted(set(manifest.readings) - set(READINGS))
    if unknown or not manifest.readings:
        problem = f"unknown readings {unknown}" if unknown else "no readings"
        message = f"the manifest lists {problem}; expected: {', '.join(READINGS)}"
        raise Unusable(message)


def obligation_faults(manifest: Manifest) -> Iterator[Finding]:
    """Yield a finding for each obligation that is missing, duplicated or incorrectly described."""
    counts = Counter(entry.name for entry in manifest.obligations)
    yield from (
        disagreement(name, "the manifest lists the obligation more than once")
        for name, number in sorted(counts.items())
        if number > 1
    )
    for reading in manifest.readings:
        for name in sorted(required_obligations(reading).keys() - counts.keys()):
            yield difference(name, "missing certificate for a required obligation")
    expected = {file.path: file.expected for file in manifest.files}
    for entry in manifest.obligations:
        yield from _entry_faults(manifest, entry, {expected.get(path) for path in entry.files})


def _entry_faults(
    manifest: Manifest, entry: Certificate, evidence: set[str | None]
) -> Iterator[Finding]:
    reading, specification, kind, *_ = (*entry.name.split("/"), "", "")
    if (reading, specification, kind) != (entry.reading, entry.specification, entry.kind):
        yield disagreement(entry.name, "the name does not match the reading, system and kind")
    if entry.reading not in manifest.readings or entry.specification not in SPECIFICATIONS:
        yield disagreement(entry.name, "unlisted reading or unknown system")
        return
    required = required_obligations(entry.reading).get(entry.name)
    if required is not None and tuple(required.rules) != entry.rules:
        yield difference(entry.name, "the rule IDs do not match the specification")
    if evidence != _required_evidence(entry.kind):
        yield disagreement(entry.name, "wrong file types for this kind of obligation")
    if evidence == {"sat"}:
        yield disagreement(entry.name, "a satisfiable formula requires a run as evidence")


def _required_evidence(kind: str) -> set[str]:
    executed = {"witness": {"executes"}, "counterexample": {"executes"}}
    return {"needed": {"sat", "executes"}, **executed}.get(kind, {"unsat"})


def rule_faults(manifest: Manifest) -> Iterator[Finding]:
    """Yield a finding for each unknown rule ID and each rule without a certificate."""
    cited = {*entry.rules for entry in manifest.obligations}
    for rule in sorted(cited - {str(known) for known in RULES}):
        yield difference(rule, "unknown rule ID")
    for missing in sorted(required_rules(manifest.readings) - cited):
        yield difference(missing, "the rule has no certificate and is not listed as pending")


def unrequired_obligations(manifest: Manifest) -> list[str]:
    """Return the obligations that the specification does not require. They are still checked."""
    return [
        entry.name
        for entry in manifest.obligations
        if entry.reading in manifest.readings
        and entry.name not in required_obligations(entry.reading)
    ]


def tasks(directory: Path, manifest: Manifest, milliseconds: int) -> Sequence[list[Task]]:
    """Group the files into batches. The runs of a reading share a batch, so each executes once."""
    serving: dict[str, list[Certificate]] = {file.path: [] for file in manifest.files}
    for entry in manifest.obligations:
        for path in entry.files:
            serving.setdefault(path, []).append(entry)
    files = {file.path: file for file in manifest.files}
    batches: dict[tuple[str, str], list[Task]] = {}
    for number, file in enumerate(manifest.files):
        serves = tuple(serving[file.path])
        others = {*entry.files for entry in serves} & files.keys() - {file.path}
        runs = tuple(files[path] for path in sorted(others)) if file.expected == "sat" else ()
        first = serves[0].reading if serves else ""
        batch = first if file.expected == "executes" else str(number // _BATCH_SIZE)
        task = Task(directory, file, runs, serves, milliseconds)
        batches.setdefault((file.expected, batch), []).append(task)
    return list(batches.values())


_BATCH_SIZE = 24
"""The number of SMT-LIB files in one batch."""
