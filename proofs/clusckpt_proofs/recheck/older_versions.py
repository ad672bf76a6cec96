"""Check certificates from an earlier version against the specification that produced them.

The files contain that specification: each induction step asserts the axioms, all invariants, one
action's relation and the negation of one invariant in the post-state. Differences from the current
specification are reported but are not failures. The files cannot show that none is missing, so a
set must have all obligations of a release or of the current specification.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path

from clusckpt_proofs.recheck.directory import content_of
from clusckpt_proofs.recheck.findings import Finding, Status, disagreement
from clusckpt_proofs.recheck.records import Certificate, Manifest

_VARIABLE_PART = re.compile(r"'[^']*'|[a-z]+/[0-9a-f]{16}\.[a-z0-9]+")
"""The claim or file name in a message, which is ignored when messages are grouped."""

RELEASED = {
    "0.1.0": "cf4b81ddb1a5 f66a84380027 524818ec71f4 14ea76a8dacc 41b551620571 35c7803bf3e9",
    "0.2.0": "5feaf408ecc2 cbfc4450d0fc eea859954d5d 8e83a9fe73de 21b1280cebbc dcae8b758b1e",
    "0.3.0": "ff1325fd9f4d 9fdd115f33b9 61be090dcd1b 67e6ff5df3c5 227e3ec1bcea 2bc4db82b2be",
    "0.4.0": "c3cc7fb7939f 43d8fe1390d2 4308378dbb06 ffebe55a6313 01db4c39e721 4113ddb48dc5",
    "0.5.0": "261e4cab4a02 51aa6a9df3d5 62400d899569 b79db4ad1304 2e19c1e696e5 a471161660f0",
    "0.11.0": "68ddf35f1e4a 9b051a13f7a8 f59a39b0bbdd 40648dad52e9 53f0e9a7af2c f97961eae760",
    "0.12.0": "a1db528cc392 a47ac605035d 10b65bb77736 79c21f44d1f0 7ec097a0030c 07cef38f2fca",
    "0.13.0": "5f2d2ed08574 f51b80a4e71f 5cfc33ef9c7e 4460e376f817 5217330065a8 73f3e3fb65f9",
    "0.22.0": "81690a170d01 1985dd461fae c5efab910a7a 0ba97127d95b ccc665cb1d8b f7dc2a40d9e9",
}
"""The `names_digest` of each released set of obligations, under each reading.

A set is listed under the last release that had it. Take the names from
`clusckpt_proofs.obligations`, which has more than `required_obligations`.
"""


@dataclass
class _Induction:
    """The assertions in the induction certificates of one system under one reading."""

    initial: dict[str, list[str]] = field(default_factory=dict)
    steps: dict[tuple[str, str], list[str]] = field(default_factory=dict)

    def faults(self) -> Iterator[tuple[str, str]]:
        """Yield the name and problem of each missing or inconsistent certificate."""
        claims = sorted(self.initial.keys() | {claim for claim, _ in self.steps})
        actions = sorted({action for _, action in self.steps})
        for claim in claims:
            if claim not in self.initial:
                yield f"initial/{claim}", "missing certificate for the initial states"
            if not actions:
                yield f"step/{claim}", "missing certificates for all actions"
            for action in actions:
                if (claim, action) not in self.steps:
                    yield f"step/{claim}/{action}", "missing certificate for this action"
        yield from self._inconsistencies()

    def _inconsistencies(self) -> Iterator[tuple[str, str]]:
        """Yield steps whose formulas differ from the others, and any unproved assumption."""
        given = next((lines[:-2] for lines in self.steps.values()), [])
        relations = {action: lines[-2] for (_, action), lines in self.steps.items()}
        proved = {claim: _negated_invariant(lines[-1]) for claim, lines in self.initial.items()}
        for (claim, action), lines in self.steps.items():
            expected = [*given, relations[action], proved.get(claim)]
            if [*lines[:-1], _negated_invariant(lines[-1])] != expected:
                yield f"step/{claim}/{action}", "the specification differs between certificates"
        assumed = given[-1] if given else ""
        for formula in proved.values():
            assumed = assumed.replace(formula, "", 1)
        if "forall" in assumed:
            yield (
                "step",
                "the induction assumes an invariant that has no certificate",
            )


def _negated_invariant(line: str) -> str:
    """Return the invariant that a line negates, rewritten over the pre-state."""
    return line.replace("_next", "").removeprefix("(assert (not ").removesuffix("))")


def induction_faults(directory: Path, manifest: Manifest) -> Iterator[Finding]:
    """Yield a finding wherever the certificates do not form an induction over one specification."""
    files = {file.path: file for file in manifest.files}
    inductions: dict[str, _Induction] = defaultdict(_Induction)
    for entry in manifest.obligations:
        if entry.kind in {"initial", "step"} and entry.files[0] in files:
            content = content_of(directory, files[entry.files[0]]) or b""
            lines = content.decode("ascii", "replace").splitlines()
            asserted = [line for line in lines if line.startswith("(assert ")]
            _, _, _, claim, *action = entry.name.split("/")
            induction = inductions[_system(entry)]
            if len(asserted) < len(("invariants", "relation", "denial")) and action:
                yield disagreement(entry.name, "the file is not an induction step")
            elif action:
                induction.steps[claim, action[0]] = asserted
            else:
                induction.initial[claim] = asserted
    for system, induction in inductions.items():
        yield from (disagreement(f"{system}/{name}", fault) for name, fault in induction.faults())


def names_digest(names: Iterable[str]) -> str:
    """Return a short hash of a set of obligation names."""
    return sha256("\n".join(sorted(names)).encode()).hexdigest()[:12]


def completeness_faults(
    manifest: Manifest, reading: str, required: Iterable[str]
) -> Iterator[Finding]:
    """Yield a finding unless a reading has all `required` obligations, or those of a release."""
    names = {entry.name for entry in manifest.obligations if entry.reading == reading}
    current = set(required)
    released = " ".join(RELEASED.values()).split()
    if (missing := current - names) and names_digest(names) not in released:
        message = (
            f"the set may be incomplete: it lacks {len(missing)} of the {len(current)} current "
            "obligations and is not the full set of a release; recheck it with the version that "
            "wrote it, or run `clusckpt prove --certificates` again"
        )
        yield disagreement(reading, message)


def accept_differences(manifest: Manifest, findings: Sequence[Finding]) -> list[Finding]:
    """Return the findings, with differences from the current specification marked as passing.

    Runs are executed on the current clauses. If a system's clauses have changed, a run that they
    reject also counts as a difference.
    """
    using: dict[str, set[str]] = defaultdict(set)
    for entry in manifest.obligations:
        for name in (entry.name, *entry.files):
            using[name].add(_system(entry))
    steps = {entry.name for entry in manifest.obligations if entry.kind == "step"}
    changed = {
        *using[finding.subject]
        for finding in findings
        if finding.is_difference and finding.subject in steps
    }

    def is_about_changed_run(finding: Finding) -> bool:
        is_run = (finding.file or finding.subject).startswith("runs/")
        return is_run and bool(using[finding.subject] & changed)

    return [
        replace(finding, status=Status.AGREES)
        if finding.is_difference or is_about_changed_run(finding)
        else finding
        for finding in findings
    ]


def summarize_differences(findings: Iterable[Finding]) -> Iterator[str]:
    """Yield one line for each kind of difference: the first example and how many are similar."""
    groups: dict[str, list[Finding]] = defaultdict(list)
    for finding in findings:
        groups[_VARIABLE_PART.sub("", finding.message)].append(finding)
    for first, *others in groups.values():
        more = f" and {len(others)} similar" if others else ""
        yield f"differs from the current specification: {first.message} ({first.subject}{more})"


def _system(entry: Certificate) -> str:
    return f"{entry.reading}/{entry.specification}"
