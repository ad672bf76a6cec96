"""Test the normalization of text that went through email, Markdown or a word processor."""

import json

import pytest

from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import Facts
from clusckpt.importers.pasted_text import normalize_text, strip_markup
from clusckpt.importers.reader import FileContents

TABLE = r"""Resource  Name
--------  ----
R         SOFTWARE\A B
S         SOFTWARE\A B
"""
CSV = "Resource,Name\nR,SOFTWARE\\A B\nS,SOFTWARE\\A B\n"
JSON = json.dumps([{"Resource": one, "Name": r"SOFTWARE\A B"} for one in "RS"], indent=1) + "\n"
OWN = r"""format: clusckpt-cluster/1
nodes: [N1]
groups: [{name: G}]
resources:
- name: R
  group: G
  registry_checkpoints:
  - key: SOFTWARE\A B
- name: S
  group: G
  registry_checkpoints: [{key: "SOFTWARE\\A B"}]
"""


def quoted(text: str) -> str:
    """A text as a mail program quotes it."""
    return "".join(f"> {line}\n" for line in text.splitlines())


def keys(text: str) -> set[tuple[str, str]]:
    """The keys in a text, each with its resource."""
    facts = read_contents(FileContents("a", text.encode()))
    return {(one.name, key.key) for one in facts.resources for key in one.registry_checkpoints}


@pytest.mark.parametrize("text", [TABLE, CSV, JSON, OWN], ids=["table", "CSV", "JSON", "YAML"])
@pytest.mark.parametrize(
    "around",
    [
        "{}",
        "```\n{}```\n",
        "The checkpoints of our cluster:\n\n~~~ text\n{}\n~~~\nDo they collide?\n",
    ],
    ids=["nothing", "fence", "fence and prose"],
)
def test_every_format_is_read_from_fences_and_email_quotes(text: str, around: str) -> None:
    pasted = around.format(text)

    for one in (pasted, quoted(pasted), quoted(f"Anna wrote:\n{quoted(pasted)}")):
        assert keys(one) == {("R", r"SOFTWARE\A B"), ("S", r"SOFTWARE\A B")}


def test_lines_keep_their_numbers() -> None:
    """Removed text is replaced by blank lines."""
    text = f"Hello\n```\n{TABLE}T         {'x' * 20}...\n```\nBye"

    assert [one.line for one in read_contents(FileContents("a", quoted(text).encode())).unread] == [
        7
    ]


def test_tables_outside_or_in_several_fences_are_read() -> None:
    """Nothing is left out if there are tables outside the fence, or in several."""
    other = TABLE.replace("R  ", "T  ")

    assert len(keys(f"{TABLE}\n```\n{other}```")) == 3
    assert len(keys(f"```\n{TABLE}```\nand\n```\n{other}```")) == 3


def test_quote_like_script_line_hides_no_commands() -> None:
    assert keys('cluster res R /addcheck:"SOFTWARE\\A"\n> log.txt echo done\n') == {
        ("R", r"SOFTWARE\A")
    }


def test_continuation_prompt_is_not_an_email_quote() -> None:
    console = "PS C:\\> Get-ClusterGroup |\n>> Get-ClusterOwnerNode\n"

    assert strip_markup(console) == console
    assert strip_markup(quoted(console)) == console


def test_indented_quote_markers_are_removed() -> None:
    """The quote marker may be indented on some lines or on all."""
    assert strip_markup("> a\n > b\n  >c\n") == "a\nb\nc\n"


def test_wrapped_quote_line_is_kept_and_reply_is_dropped() -> None:
    """An unmarked line inside a quote is kept; a reply between blank lines is dropped."""
    assert strip_markup("> a\nb\n> c\n\nNo.\n\n> d\n") == "a\nb\nc\n\n\n\nd\n"


def test_unicode_spaces_are_normalized() -> None:
    """Unicode spaces become ASCII spaces, and zero-width characters are removed."""
    assert normalize_text("SQL\u00a0Server\u202f(A)\u200b\ufeff") == "SQL Server (A)"
    assert normalize_text("Größe") == "Größe"


@pytest.mark.parametrize("text", [TABLE, CSV, JSON], ids=["table", "CSV", "JSON"])
def test_no_break_space_in_export_is_read_as_space(text: str) -> None:
    assert keys(text.replace("A B", "A\u00a0B", 1)) == keys(text)


def own(text: str) -> Facts:
    """Return the facts from a design in clusckpt's own format."""
    return read_contents(FileContents("a.yaml", text.encode()))


@pytest.mark.parametrize(
    ("written", "line"),
    [("- key: SOFTWARE\\A\u00a0B", 8), ('[{key: "SOFTWARE\\\\A\\u00a0B"}]', 11)],
)
def test_no_break_space_in_design_is_normalized_and_reported(written: str, line: int) -> None:
    plainly = written.replace("\u00a0", " ").replace("\\u00a0", " ")
    facts = own(OWN.replace(plainly, written))

    assert facts.resources == own(OWN).resources
    assert own(OWN).assumed == ()
    assert facts.assumed == (
        (rf'a.yaml:{line}: "SOFTWARE\A\u00a0B" contains U+00A0 and is read as "SOFTWARE\A B"'),
    )


def test_keys_differing_only_in_space_type_are_merged() -> None:
    """A resource with both spellings of a key has it once, and the file is not rejected."""
    both = OWN.replace(
        "  - key: SOFTWARE\\A B\n", "  - key: SOFTWARE\\A B\n  - key: SOFTWARE\\A\u00a0B\n"
    )

    assert both != OWN
    assert own(both).resources == own(OWN).resources


def test_legacy_line_endings_are_accepted() -> None:
    assert keys(CSV.replace("\n", "\r")) == keys(CSV)
