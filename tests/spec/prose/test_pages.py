"""The documents: complete, current, and readable on GitHub."""

import os
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping
from functools import cache
from itertools import pairwise
from pathlib import Path

import pytest

from clusckpt_spec.ambiguities import AMBIGUITIES, Ambiguity
from clusckpt_spec.incidents import INCIDENTS
from clusckpt_spec.prose import __main__ as command
from clusckpt_spec.prose.clauses import SPECIFICATIONS, clauses_for, every_clause
from clusckpt_spec.prose.markdown import anchor, escaped, linked, with_source_links
from clusckpt_spec.prose.pages import (
    GRADES,
    ORIGINS,
    OVERVIEW,
    SHOWN,
    files,
    headings,
)
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RULES, Grade, Origin, Rule
from clusckpt_spec.register.record import PREMISES
from clusckpt_spec.system.rule_theorems import PUBLISHED
from clusckpt_spec.system.symbols import declarations
from tests.support.messages import assert_facts
from tests.support.samples import matching

SPECIFICATION = Path(__file__).resolve().parents[3] / "spec"
PAGES = (
    OVERVIEW,
    *sorted(f"reference/{path.name}" for path in matching(SPECIFICATION / "reference", "*")),
)
LINK = re.compile(r"\]\(([^)#]*)(?:#([^)]*))?\)")
CODE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)


@cache
def written() -> Mapping[str, str]:
    """Every file as the generator would write it now."""
    return files()


@cache
def anchors(page: str) -> list[str]:
    """Return the link anchors of a page."""
    text = written().get(page) or (SPECIFICATION / page).read_text(encoding="utf-8")
    return [anchor(heading) for heading in headings(text)]


def prose(page: str) -> str:
    """A page without its code blocks."""
    return CODE.sub("", written()[page])


def section(page: str, heading: str) -> str:
    """Return the text under a heading, up to the next heading of the same or a higher level."""
    start = re.search(rf"^(#+) {re.escape(heading)}$", written()[page], re.MULTILINE)
    assert start is not None, heading
    rest = written()[page][start.end() :]
    end = re.search(rf"^#{{1,{len(start[1])}}} ", rest, re.MULTILINE)
    return rest[: end.start()] if end else rest


@pytest.mark.parametrize("name", [*PAGES, "lifecycle.svg"])
def test_files_are_current(name: str) -> None:
    """The committed files match those generated from the register and the clauses."""
    committed = (SPECIFICATION / name).read_text(encoding="utf-8")

    assert committed == written()[name], "run `python -m clusckpt_spec.prose`"


def test_committed_pages_are_exactly_the_generated_pages() -> None:
    assert {*PAGES, "lifecycle.svg"} == set(written())


def test_overview_is_short() -> None:
    """The overview has at most 600 lines."""
    assert len(written()[OVERVIEW].splitlines()) <= 600


def test_overview_quotes_each_rule_with_its_formula() -> None:
    """The overview quotes each rule with its formula. The reference has its example."""
    rules = [rule for rule in RULES.values() if rule.origin is Origin.PAGE]
    texts = {rule.id: section(OVERVIEW, f"{at}. {rule.title}") for at, rule in enumerate(rules, 1)}

    assert set(texts) == {rule.rules[0] for rule in PUBLISHED}
    for rule in rules:
        assert f"\n> {escaped(rule.sentence)}\n" in texts[rule.id]
        assert escaped(rule.example.ending) in section("reference/rules.md", rule.id)
        assert texts[rule.id].count("```text\n") == 1


def test_overview_shows_the_invariant_of_the_main_theorem() -> None:
    _, invariant = CODE.findall(section(OVERVIEW, "The main theorem"))

    assert invariant.splitlines()[1] == "kept:"
    assert "copy(r, p, k) = d" in invariant
    assert "registry(owner(r), k) = d" in invariant


def test_model_page_has_the_choices_that_differ() -> None:
    """Every ambiguity links to its section, and the choices are shown where readings differ."""
    text = section("reference/model.md", "Where the documents differ")
    for one in AMBIGUITIES.values():
        choices = [reading[one.id] for reading in READINGS.values()]
        (row,) = [line for line in text.splitlines() if f"#{anchor(one.id)})" in line]

        assert row.endswith(f"| {' | '.join(choices)} |") == (len(set(choices)) > 1)


def test_overview_explains_its_symbols() -> None:
    """Every symbol that its formulas apply is in one of the tables, and actions have no history."""
    formulas = " ".join(CODE.findall(written()[OVERVIEW]))
    applied = set(re.findall(r"\b(\w+)\N{PRIME}?\(\w+(?:, \w+)*\)", formulas)) - set(SHOWN)
    explained = re.findall(r"^\| `(\w+)[`(]", written()[OVERVIEW], re.MULTILINE)

    assert applied - set(explained) == set()
    assert len(explained) == len(set(explained))
    assert "\nhistory\n" not in formulas


def test_overview_defines_its_symbols_before_the_first_formula() -> None:
    before, _, _ = written()[OVERVIEW].partition("```text")

    assert before.count("\n| `") == written()[OVERVIEW].count("\n| `") - 2  # two rows of verdicts


def test_overview_lists_no_unused_symbol() -> None:
    """Every symbol in its tables occurs in a formula or in a definition."""
    page = written()[OVERVIEW]
    rows = re.findall(
        r"^\| `(\w+)[^`]*` \| (.*) \|$", section(OVERVIEW, "The formal model"), re.MULTILINE
    )
    used = " ".join([*CODE.findall(page), *(text for _, text in rows if text.startswith("`"))])

    assert {"passed", "has_copy", "edits"} <= dict(rows).keys()
    assert [name for name, _ in rows if not re.search(rf"\b{name}\b", used)] == []


@pytest.mark.gate
def test_pages_are_deterministic() -> None:
    """Another process, with a different set order, writes the same pages."""
    program = "from clusckpt_spec.prose.pages import files; print(*files().values(), sep='')"
    other = subprocess.run(  # noqa: S603 - our own program
        [sys.executable, "-c", program],
        capture_output=True,
        check=True,
        encoding="utf-8",
        env={
            **os.environ,
            "PYTHONHASHSEED": "1",
            "PYTHONIOENCODING": "utf-8",
            "PYTHONPATH": str(SPECIFICATION),
        },
    )

    assert other.stdout == "".join(written().values()) + "\n"


def test_command_writes_every_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "pyproject.toml").touch()
    (tmp_path / "spec").mkdir()
    monkeypatch.setattr(command, "SPECIFICATION", tmp_path / "spec")
    monkeypatch.setattr(command, "files", written)
    status = command.main()

    assert status == 0
    assert {
        name: (tmp_path / "spec" / name).read_text(encoding="utf-8") for name in written()
    } == written()


def test_command_refuses_an_installed_package(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Outside the repository, the command writes nothing and prints a hint."""
    monkeypatch.setattr(command, "SPECIFICATION", tmp_path / "site-packages")
    status = command.main()

    assert status == 2
    assert list(tmp_path.iterdir()) == []
    (error,) = capsys.readouterr().err.splitlines()
    assert_facts(
        error,
        str(tmp_path / "site-packages"),
        "not the repository's spec/",
        "nothing was written",
        "clone",
    )


@pytest.mark.parametrize("rule", RULES.values(), ids=lambda rule: rule.id)
def test_rule_is_complete(rule: Rule) -> None:
    """A rule has title, grade, sentence, explanation, example, clauses and open questions."""
    text = section("reference/rules.md", rule.id)
    expected = [
        f"**{rule.title}** ({rule.grade})",
        f"\n> {escaped(rule.sentence)}\n" if rule.is_quotation else f"\n{escaped(rule.citation)}\n",
        *(escaped(step) for step in rule.example.steps),
        escaped(rule.example.ending),
        *(f"[{clause.name}](" for clause in clauses_for(rule.id)),
        *(f"[{one}](ambiguities.md#{anchor(one)})" for one in rule.ambiguities),
    ]

    assert [part for part in expected if part not in text] == []


def test_every_rule_has_a_clause() -> None:
    """Only the premises are outside the transition systems."""
    assert {rule for rule in RULES if not clauses_for(rule)} == PREMISES


def test_clauses_are_printed_once() -> None:
    """Every action, invariant and theorem has one heading of its own, followed by its clause."""
    texts = written()["reference/actions.md"] + written()["reference/claims.md"]
    sections = {text.split()[1]: text for text in re.split(r"^### ", texts, flags=re.MULTILINE)[1:]}
    names = [one.name for each in SPECIFICATIONS for one in every_clause(each)]

    assert sorted(sections) == sorted(names)
    assert len(re.findall(r"^### ", texts, re.MULTILINE)) == len(names)
    assert [name for name, text in sections.items() if text.count("```text\n") != 1] == []


def test_links_resolve_to_files_and_headings() -> None:
    wrong = []
    for name in PAGES:
        for place, heading in LINK.findall(prose(name)):
            path = (SPECIFICATION / name).parent / place if place else SPECIFICATION / name
            target = os.path.relpath(path, SPECIFICATION).replace(os.sep, "/")
            if not path.exists() or (heading and heading not in anchors(target)):
                wrong.append((name, place, heading))

    assert wrong == []


@pytest.mark.parametrize("page", PAGES)
def test_headings_are_unique(page: str) -> None:
    """No two headings of a page have the same anchor, so no link is ambiguous."""
    assert [name for name, count in Counter(anchors(page)).items() if count > 1] == []


def test_headings_of_the_reference_are_unique() -> None:
    """No two reference pages share a heading, so a link needs only the heading."""
    every = Counter(one for page in PAGES if page != OVERVIEW for one in anchors(page))

    assert [name for name, count in every.items() if count > 1] == []


@pytest.mark.parametrize("one", AMBIGUITIES.values(), ids=lambda one: one.id)
def test_ambiguity_is_complete(one: Ambiguity) -> None:
    """Each choice is explained, with the readings that make it and the evidence for it."""
    text = section("reference/ambiguities.md", one.id)
    choosing = {
        choice.name: ", ".join(
            name for name, reading in READINGS.items() if reading[one.id] == choice.name
        )
        for choice in one.choices
    }
    expected = [f"- **{name}**{f' ({by})' if by else ''}: " for name, by in choosing.items()]
    expected += [
        f"[{incident.id}](#field-incidents): **{choice}**"
        for incident in INCIDENTS.values()
        for supported, choice in incident.evidence
        if supported is one.id
    ]

    assert [part for part in expected if part not in text] == []


def test_incidents_are_complete() -> None:
    """Every field incident is listed with its source and what was observed."""
    table = section("reference/ambiguities.md", "Field incidents")
    table = table.replace("](bibliography.md#", "](#")
    rows = [
        f"| {one.id} | {escaped(one.title)} | {with_source_links(one.source)} "
        f"| {escaped(one.observed)} |"
        for one in INCIDENTS.values()
    ]

    assert rows
    assert [row for row in rows if row not in table] == []


def test_symbols_are_complete() -> None:
    """Every symbol of every specification is in a table with its meaning."""
    rows = re.findall(r"^\| `(\w+)[`(].*\|$", written()["reference/state.md"], re.MULTILINE)
    declared = [one.name for each in SPECIFICATIONS for one in declarations(each.state_type)]

    assert [name for name in declared if rows.count(name) != 1] == []


def test_every_grade_and_origin_has_a_description() -> None:
    assert (set(GRADES), set(ORIGINS)) == (set(Grade), set(Origin))


def test_glossary_is_in_order() -> None:
    """Each section of the glossary is alphabetical, and no term is defined twice."""
    glossary = (SPECIFICATION.parent / "docs" / "glossary.md").read_text(encoding="utf-8")
    sections = [
        re.findall(r"^\| (?!Term )`?([^|`]+)`? \| [A-Z]", text, re.MULTILINE)
        for text in glossary.split("\n## ")
    ]
    terms = [term for listed in sections for term in listed]

    assert sections == [sorted(listed, key=str.lower) for listed in sections]
    assert len(terms) == len(set(terms))
    assert {"checkpoint", "quorum", "reading", "witness run"} < set(terms)


@pytest.mark.parametrize("page", PAGES)
def test_table_rows_have_equal_cell_counts(page: str) -> None:
    rows = [line.replace(r"\|", "") for line in prose(page).splitlines()]
    pairs = [pair for pair in pairwise(rows) if all(map(_is_row, pair))]

    assert pairs or page in {"reference/actions.md", "reference/claims.md"}
    assert [pair for pair in pairs if pair[0].count("|") != pair[1].count("|")] == []


def _is_row(line: str) -> bool:
    return line.startswith("|")


@pytest.mark.parametrize("page", PAGES)
def test_no_double_blank_lines_or_trailing_whitespace(page: str) -> None:
    assert "\n\n\n" not in written()[page]
    assert [line for line in written()[page].splitlines() if line != line.rstrip()] == []


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (r"Software\Acme", r"Software\Acme"),
        (r"1\\AcmeKeys", r"1\\\AcmeKeys"),
        (r"ends in \ ", r"ends in \ "),
        ("ends in \\", "ends in \\\\"),
        (r"\[x]", r"\\[x]"),
        ("a * b, <i>, `c`, x|y", r"a \* b, \<i\>, \`c\`, x\|y"),
        ("CLUSCTL_RESOURCE_ADD", "CLUSCTL_RESOURCE_ADD"),
        ("_stressed_", r"\_stressed\_"),
    ],
)
def test_markdown_special_characters_are_escaped(text: str, expected: str) -> None:
    """Markdown syntax characters are escaped, and a plain path is unchanged."""
    assert escaped(text) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("see A1, A22 and A44", "see [A1](#a1), [A22](#a22) and [A44](#a44)"),
        ("Resource A[0], A99, BA1, A1x", "Resource A[0], A99, BA1, A1x"),
        ("[A1](#a1)", "[A1](#a1)"),
    ],
)
def test_ambiguities_are_linked(text: str, expected: str) -> None:
    assert linked(text) == expected
