"""`clusckpt rules`: list the rules, their test coverage, and the advice from field reports."""

from collections.abc import Iterable, Sequence
from string import ascii_lowercase
from typing import Annotated, Any, Final

import msgspec
import typer
from rich.console import Console, Group
from rich.markup import escape

from clusckpt.cli.options import Format, FormatOption, OutputOption
from clusckpt.cli.output import open_output, write_json
from clusckpt.design.advice import ALL_ADVICE, Advice, places_of_advice
from clusckpt.design.advice.definitions import AdviceText
from clusckpt.design.review.evidence import EVIDENCE_ADVICE
from clusckpt.design.review.report.text_layout import indented, plain
from clusckpt.messages.text import quoted
from clusckpt.oracle.coverage import NUMBERED
from clusckpt.testkit.rule_table import Cell, Column, link_errors, links, table
from clusckpt_spec.ambiguities import AMBIGUITIES, Ambiguity, AmbiguityID
from clusckpt_spec.incidents import INCIDENTS
from clusckpt_spec.prose import clauses_text
from clusckpt_spec.prose.clauses import clause_text, clauses_for
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RULES, Rule, RuleID, rule
from clusckpt_spec.register.record import PENDING, LinkKind
from clusckpt_spec.sources import AddressStatus, Source, cited, sources_with_ids
from clusckpt_spec.system.departures import COUNTEREXAMPLES, departure
from clusckpt_spec.system.rule_theorems import PUBLISHED

REVIEW_ADVICE: Final[tuple[AdviceText, ...]] = (*ALL_ADVICE, *EVIDENCE_ADVICE)
"""Every warning and note that a review can report."""

_STATUS_REMARKS: Final = {
    AddressStatus.SEEN: "",
    AddressStatus.PATTERN: " (address not verified)",
    AddressStatus.NEAREST: " (nearest known address)",
}


def print_addresses(console: Console, sources: Iterable[Source]) -> None:
    """Print the main addresses of each source, unwrapped so that they can be copied."""
    for source in sources:
        for address in source.addresses:
            if not address.label:
                line = f"  {source.id}: {address.url}{_STATUS_REMARKS[address.status]}"
                console.print(plain(line + (source.note and f" - {source.note}")), soft_wrap=True)


def select_advice(identifier: str | None) -> tuple[AdviceText, ...]:
    """Return the advice with this ID, or all advice for None.

    Raises:
        typer.BadParameter: The ID is unknown. The message lists the valid IDs.
    """
    chosen = tuple(advice for advice in REVIEW_ADVICE if identifier in {None, advice.id})
    if not chosen:
        allowed = ", ".join(advice.id for advice in REVIEW_ADVICE)
        message = f"unknown warning ID {quoted(identifier or '')}; expected one of: {allowed}"
        raise typer.BadParameter(message, param_hint="ID")
    return chosen


def print_advice(console: Console, chosen: Iterable[AdviceText]) -> None:
    """Print each piece of advice with its example and its source."""
    for advice in chosen:
        example = "; ".join(_example_locations(advice)) or "none, because no design shows this"
        text = f"{advice.reason} {advice.advice}"
        lines = text, f"example: {example}", f"source: {advice.source}"
        title = plain(f"{advice.id} ({advice.level}): {advice.title}", "bold")
        console.print(Group(title, *(indented(plain(line)) for line in lines)), soft_wrap=False)
        print_addresses(console, cited(advice.source))
        console.print()


def advice_json(chosen: Iterable[AdviceText]) -> list[dict[str, Any]]:
    """Return advice as JSON objects. Any example is a design that `clusckpt review` reads."""
    return [
        {
            "id": advice.id,
            "level": advice.level,
            "title": advice.title,
            "reason": advice.reason,
            "advice": advice.advice,
            "source": advice.source,
            "sources": msgspec.to_builtins(cited(advice.source)),
            "example": msgspec.to_builtins(advice.example) if isinstance(advice, Advice) else None,
            "places": _example_locations(advice),
        }
        for advice in chosen
    ]


def _example_locations(advice: AdviceText) -> list[str]:
    """Return the places in the advice's example design that trigger it, if it has one."""
    if not isinstance(advice, Advice):
        return []
    return [str(place) for place in places_of_advice(advice.example, [advice])[advice.id]]


UNEXPLAINED = "?"
"""The mark for a gap in coverage that has no recorded reason. It should never appear."""


def print_table(console: Console, rules: Iterable[RuleID]) -> None:
    """Print a row per rule with three counts per reading; a letter gives the reason for a gap."""
    chosen = set(rules)
    cells = [cell for cell in table() if cell.rule in chosen]
    letters = _letters_by_reason(cells)
    width = max(len(rule) for rule in chosen)
    columns = {name: max(len(name), 9) for name in READINGS}
    heading = "  ".join(f"{name:{size}}" for name, size in columns.items())
    console.print(f"{'':{width}}  {heading}".rstrip())
    for rule_id in (rule_id for rule_id in RuleID if rule_id in chosen):
        row = {cell.reading: cell for cell in cells if cell.rule is rule_id}
        counts = "  ".join(
            f"{_counts(row[name], letters):{size}}" for name, size in columns.items()
        )
        console.print(f"{rule_id:{width}}  {counts}".rstrip())
    console.print(f"\nEach cell counts: {', '.join(Column)}.")
    if letters:
        console.print("A letter means that the count is zero, for this reason:")
    for reason, letter in letters.items():
        console.print(f"  {letter}  {escape(reason)}")


def table_json(rules: Iterable[RuleID]) -> list[dict[str, Any]]:
    """Return the coverage table as JSON objects, with names instead of counts."""
    chosen = set(rules)
    return [
        {
            "rule": cell.rule.value,
            "reading": cell.reading,
            **{column.value: list(cell.entries[column]) for column in Column},
            "against": list(cell.against),
            "empty": {column.value: reason for column, reason in cell.reasons.items()},
        }
        for cell in table()
        if cell.rule in chosen
    ]


def _letters_by_reason(cells: Sequence[Cell]) -> dict[str, str]:
    """Assign a letter to each reason, in order of first appearance."""
    reasons = dict.fromkeys(reason for cell in cells for reason in cell.reasons.values())
    return dict(zip(reasons, ascii_lowercase, strict=False))


def _counts(cell: Cell, letters: dict[str, str]) -> str:
    return " ".join(f"{_count(cell, column, letters):>2}" for column in Column)


def _count(cell: Cell, column: Column, letters: dict[str, str]) -> str:
    entries = cell.entries[column]
    if entries:
        return str(len(entries))
    return letters.get(cell.reasons.get(column, ""), UNEXPLAINED)


Identifier = Annotated[
    str | None,
    typer.Argument(
        metavar="[ID]",
        help="Show only this rule, such as CKPT-CAPTURE-ONLINE or 1, or ambiguity, such as A23. "
        "With --advice, the ID of a warning.",
        show_default=False,
    ),
]

AsTable = Annotated[
    bool,
    typer.Option(
        "--table", help="Show test coverage by rule and reading, with the reason for each gap."
    ),
]
Full = Annotated[
    bool,
    typer.Option("--full", help="With a rule ID, also print all its formulas, proofs and tests."),
]
AsAdvice = Annotated[
    bool,
    typer.Option(
        "--advice", help="List the warnings and notes that a review can report, with sources."
    ),
]


def rules(
    identifier: Identifier = None,
    *,
    as_table: AsTable = False,
    as_advice: AsAdvice = False,
    full: Full = False,
    form: FormatOption = Format.TEXT,
    output: OutputOption = None,
) -> None:
    """List the checkpoint rules, or show one with its source. Microsoft's seven get a formula too.

    Example: clusckpt rules CKPT-CAPTURE-ONLINE

    The list shows each rule's ID, evidence grade and title. Microsoft's seven rules come first, and
    you can also select one of them by its number.
    """
    if as_advice:
        advice = select_advice(identifier)
        with open_output(output) as console:
            if form is Format.JSON:
                write_json(console, advice_json(advice))
            else:
                print_advice(console, advice)
        return
    if identifier and identifier in AMBIGUITIES and not as_table:
        with open_output(output) as console:
            print_ambiguity(console, AMBIGUITIES[AmbiguityID(identifier)], form)
        return
    orphans = list(link_errors())
    chosen = (
        list(RULES.values()) if identifier is None else [rule(NUMBERED.get(identifier, identifier))]
    )
    with open_output(output) as console:
        if as_table:
            ids = [entry.id for entry in chosen]
            if form is Format.JSON:
                write_json(console, table_json(ids))
            else:
                print_table(console, ids)
        elif form is Format.JSON:
            write_json(console, [rule_json(entry) for entry in chosen])
        elif identifier is not None:
            print_rule(console, chosen[0], full=full)
        else:
            print_list(console, chosen)
            for fault in orphans:
                console.print(f"[red]orphan[/red] {fault.rule} {fault.kind}: {fault.reason}")
    raise typer.Exit(1 if orphans and identifier is None else 0)


def print_list(console: Console, chosen: list[Rule]) -> None:
    """Print one line per rule, then the number of pending links for each reason."""
    numbers = {identifier: f"{number}. " for number, identifier in NUMBERED.items()}
    for entry in chosen:
        title = numbers.get(entry.id, "") + entry.title
        console.print(f"[bold]{entry.id.value:29}[/bold] {entry.grade.value:17} {title}")
    console.print()
    for reason, kinds in _pending_by_reason().items():
        counted = ", ".join(f"{number} {kind}" for kind, number in kinds.items())
        console.print(f"pending  {reason}: {counted}")


def print_rule(console: Console, entry: Rule, *, full: bool = False) -> None:
    """Print a rule with its source, then count its proofs and tests or, if `full`, list them."""
    console.print(f"[bold]{entry.id}[/bold]  {entry.title}  ({entry.grade})")
    console.print(escape(entry.citation))
    console.print(f"source: {escape(entry.source)}")
    print_addresses(console, cited(entry.source))
    console.print(f"\n{escape(entry.meaning)}\n")
    if full:
        _print_links(console, entry)
        return
    if entry.id in NUMBERED.values():
        _print_formula(console, entry.id)
    else:
        console.print("Linked to this rule:")
        for kind, targets in links()[entry.id].items():
            pending = (
                f" (pending: {PENDING[entry.id, kind]})" if (entry.id, kind) in PENDING else ""
            )
            console.print(f"  {kind:14}{len(targets):4}{pending}")
    console.print(f"\nFor every formula and the full lists, run: clusckpt rules {entry.id} --full")


def _print_formula(console: Console, rule_id: RuleID) -> None:
    """Print the formula of one of Microsoft's rules, and its result under each reading."""
    (page,) = (entry for entry in PUBLISHED if rule_id in entry.rules)
    (clause,) = (entry for entry in clauses_for(rule_id) if entry.name == page.formula.name)
    console.print(f"Formula {clause.name} (a prime, as in copy\N{PRIME}, means after the step):")
    for line in clause_text(clause).splitlines():
        if not line.startswith("readings"):
            console.print(f"  {escape(line)}", soft_wrap=True)
    proved = [name for name, reading in READINGS.items() if page.holds_under(reading)]
    console.print(f"\nProved under: {', '.join(proved)}")
    by_cause: dict[str, list[str]] = {}
    for name, reading in READINGS.items():
        if name not in proved:
            by_cause.setdefault(departure(clause.name, reading), []).append(name)
    for cause, names in by_cause.items():
        console.print(f"False under: {', '.join(names)}\n  {COUNTEREXAMPLES[cause]}")
    if not by_cause:
        console.print("False under: no reading")


def _print_links(console: Console, entry: Rule) -> None:
    console.print(escape(clauses_text(entry.id)) or "(no clause in the transition system)")
    for kind, targets in links()[entry.id].items():
        console.print(f"\n[bold]{kind}[/bold]")
        for target in targets:
            console.print(f"  {escape(_with_title(kind, target))}")
        if (entry.id, kind) in PENDING:
            console.print(f"  pending: {PENDING[entry.id, kind]}")
        elif not targets:
            console.print("  none")


def rule_json(entry: Rule) -> dict[str, Any]:
    """Return a rule as a JSON object."""
    return {
        "id": entry.id.value,
        "title": entry.title,
        "sentence": entry.sentence,
        "source": entry.source,
        "sources": msgspec.to_builtins(cited(entry.source)),
        "grade": entry.grade.value,
        "meaning": entry.meaning,
        "ambiguities": [ambiguity.value for ambiguity in entry.ambiguities],
        "links": {kind.value: list(targets) for kind, targets in links()[entry.id].items()},
        "pending": {
            kind.value: PENDING[entry.id, kind] for kind in LinkKind if (entry.id, kind) in PENDING
        },
    }


def print_ambiguity(console: Console, entry: Ambiguity, form: Format) -> None:
    """Print an ambiguity with its evidence, and each choice with the readings that make it."""
    if form is Format.JSON:
        write_json(console, [ambiguity_json(entry)])
        return
    console.print(f"[bold]{entry.id}[/bold]  {escape(entry.question)}  ({entry.scope})")
    console.print(f"evidence: {escape(entry.evidence)}")
    print_addresses(console, sources_with_ids(entry.sources))
    console.print()
    for choice in entry.choices:
        names = [name for name, reading in READINGS.items() if reading[entry.id] == choice.name]
        console.print(
            f"{choice.name} ({', '.join(names) or 'no reading'}): {escape(choice.meaning)}"
        )


def ambiguity_json(entry: Ambiguity) -> dict[str, Any]:
    """Return an ambiguity as a JSON object."""
    return {
        **msgspec.to_builtins(entry),
        "sources": msgspec.to_builtins(sources_with_ids(entry.sources)),
        "readings": {name: reading[entry.id] for name, reading in READINGS.items()},
    }


def _with_title(kind: LinkKind, target: str) -> str:
    return f"{target}  {INCIDENTS[target].title}" if kind is LinkKind.INCIDENT else target


def _pending_by_reason() -> dict[str, dict[LinkKind, int]]:
    counted: dict[str, dict[LinkKind, int]] = {}
    for (_, kind), reason in PENDING.items():
        kinds = counted.setdefault(reason, {})
        kinds[kind] = kinds.get(kind, 0) + 1
    return counted
