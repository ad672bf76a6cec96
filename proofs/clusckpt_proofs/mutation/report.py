"""Print the mutation score as text tables or as a JSON document."""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

from rich.console import Console
from rich.table import Table

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.findings import Finding
from clusckpt_proofs.mutation.score import Score

_LISTED = (Fate.EQUIVALENT, Fate.SURVIVED, Fate.UNKNOWN)

_PARTS = {False: "guards and state", True: "history variables"}


def show(console: Console, score: Score, seed: int) -> None:
    """Print the unkilled mutants, the tables and the score."""
    for fate in _LISTED:
        _print_mutants(console, score, fate)
    console.print(_count_table("operator", score.findings, lambda finding: finding.operator))
    console.print(_count_table("action", score.findings, lambda finding: finding.action))
    console.print(_count_table("reading", score.findings, lambda finding: finding.reading))
    console.print(_killers(score))
    console.print(_count_table("part", score.findings, _part))
    for of_history, name in _PARTS.items():
        part = score.part(of_history=of_history)
        if part.findings:
            console.print(f"score for {name}: {part.ratio:.2%}")
    console.print(_summary(score, seed))


def _part(finding: Finding) -> str:
    return f"{finding.specification}: {_PARTS[finding.of_history]}"


def _summary(score: Score, seed: int) -> str:
    counts = {fate: len(score.fates(fate)) for fate in Fate}
    killed = sum(finding.killed for finding in score.findings)
    return (
        f"specification mutation score {score.ratio:.2%}: {killed} of {len(score.findings)} "
        f"mutants killed ({counts[Fate.PROOF]} by proof, {counts[Fate.AGREEMENT]} by agreement, "
        f"{counts[Fate.WITNESS]} by witness only), "
        f"{counts[Fate.EQUIVALENT]} proved equivalent, {counts[Fate.SURVIVED]} survived, "
        f"{counts[Fate.UNKNOWN]} unknown; seed {seed}"
    )


def document(score: Score, seed: int) -> dict[str, Any]:
    """Return the score as a JSON-compatible dictionary."""
    return {
        "score": round(score.ratio, 6),
        "score_without_history": round(score.part(of_history=False).ratio, 6),
        "score_of_history": round(score.part(of_history=True).ratio, 6),
        "seed": seed,
        "mutants": len(score.findings),
        "fates": {fate.value: len(score.fates(fate)) for fate in Fate},
        "operators": _count_by(score.findings, lambda finding: finding.operator),
        "actions": _count_by(score.findings, lambda finding: finding.action),
        "readings": _count_by(score.findings, lambda finding: finding.reading),
        "parts": _count_by(score.findings, _part),
        "killers": dict(score.kills.most_common()),
        "listed": [_finding_record(finding) for finding in score.fates(*_LISTED)],
    }


def _print_mutants(console: Console, score: Score, fate: Fate) -> None:
    listed: dict[tuple[str, str, tuple[str, ...]], list[str]] = {}
    for finding in score.fates(fate):
        listed.setdefault((finding.name, finding.slip, finding.story), []).append(finding.reading)
    for (name, change, lines), readings in listed.items():
        console.print(f"{fate.value}: {name} ({', '.join(readings)})", markup=False)
        console.print(f"    {change}", markup=False)
        for line in lines:
            console.print(f"    {line}", markup=False)


def _count_table(title: str, findings: Iterable[Finding], key: Callable[[Finding], str]) -> Table:
    table = Table(title, "mutants", *(fate.value for fate in Fate))
    table.columns[0].no_wrap = True
    for column in table.columns[1:]:
        column.justify = "right"
        column.overflow = "fold"
    for name, counts in _count_by(findings, key).items():
        table.add_row(name, str(sum(counts.values())), *(str(counts[fate]) for fate in Fate))
    return table


def _count_by(
    findings: Iterable[Finding], key: Callable[[Finding], str]
) -> dict[str, dict[str, int]]:
    counted: dict[str, Counter[Fate]] = {}
    for finding in findings:
        counted.setdefault(key(finding), Counter())[finding.fate] += 1
    return {name: {fate.value: counts[fate] for fate in Fate} for name, counts in counted.items()}


def _killers(score: Score) -> Table:
    table = Table("killed by (property or finite scope)", "mutants (at least)")
    for name, mutants in score.kills.most_common():
        table.add_row(name, str(mutants))
    return table


def _finding_record(finding: Finding) -> dict[str, Any]:
    return {
        "fate": finding.fate.value,
        "reading": finding.reading,
        "mutant": finding.name,
        "of_history": finding.of_history,
        "slip": finding.slip,
        "story": list(finding.story),
    }
