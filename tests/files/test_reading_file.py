"""A reading file modifies a built-in reading, or is rejected at its first fault."""

import json
import tomllib
from importlib import resources
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from jsonschema import Draft202012Validator

from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import load_reading, parse_reading
from clusckpt.files.syntax.locations import FileLine
from clusckpt_spec.ambiguities import AMBIGUITIES, Ambiguity, AmbiguityID
from clusckpt_spec.formats.schemas import committed_schema
from clusckpt_spec.readings import MSCS, MSCS_PAGE, READINGS, VCS_REGREP, Product

EXAMPLE = Path(str(resources.files("clusckpt").joinpath("data", "readings", "example.toml")))
VALIDATOR = Draft202012Validator(committed_schema("reading-1.schema.json"))
TEXT = """format = "clusckpt-reading/1"
name = "ours"
summary = "What our logs show."
base = "vcs-regrep"
[choices]
A1 = "optional"
[reasons]
A1 = "Seen in our log."
restore-same-node = "RestoreLocally is 0 in our main.cf."
exclude-keys = "ExcludeKeys in our main.cf."
[product]
restore-same-node = false
exclude-keys = ['Software\\Acme\\Cache']
"""


def message_of(tmp_path: Path, raw: str | bytes) -> str:
    """Return the error message for an invalid file, with the file name replaced by FILE."""
    path = tmp_path / "a.toml"
    path.write_bytes(raw if isinstance(raw, bytes) else raw.encode())
    with pytest.raises(UnusableInput) as refused:
        load_reading(path)
    return str(refused.value).replace(str(path), "FILE", 1)


def plain(**changed: object) -> dict[str, Any]:
    """The plain document of the text above, with some fields changed."""
    return tomllib.loads(TEXT) | changed


def reads(content: object) -> bool:
    """Return whether the reader accepts a plain document."""
    try:
        parse_reading(content, FileLine("FILE"))
    except UnusableInput:
        return False
    return True


@pytest.mark.parametrize(
    ("decided", "choice"), [({}, "followed"), ({"A45": "not-followed"}, "not-followed")]
)
def test_older_reading_file_keeps_its_meaning(decided: dict[str, str], choice: str) -> None:
    """An ambiguity added after the format is decided by the file, not by its base."""
    document = plain(base="windows-observed", choices=decided, reasons=decided, product={})
    reading = parse_reading(document, FileLine("FILE"))

    assert reading[AmbiguityID.A45] == choice
    assert reading.reasons.get(AmbiguityID.A45) == decided.get("A45")


def test_overrides_are_applied_to_the_base_reading(tmp_path: Path) -> None:
    path = tmp_path / "ours.toml"
    path.write_text(TEXT, encoding="utf-8")
    reading = load_reading(path)

    assert (reading.name, reading.summary) == ("ours", "What our logs show.")
    assert reading.choices == {**VCS_REGREP.choices, AmbiguityID.A1: "optional"}
    assert reading.reasons[AmbiguityID.A1] == "Seen in our log."
    assert reading.reasons[AmbiguityID.A6] == VCS_REGREP.reasons[AmbiguityID.A6]
    assert reading.product == Product(
        restore_same_node=False, exclude_keys=(r"Software\Acme\Cache",), most_checkpoints=63
    )


def test_file_without_overrides_is_accepted(tmp_path: Path) -> None:
    path = tmp_path / "ours.toml"
    path.write_text('format="clusckpt-reading/1"\nname="o"\nsummary="S."\nbase="mscs-page"\n')
    reading = load_reading(path)

    assert reading.choices == MSCS_PAGE.choices
    assert reading.product == MSCS


def test_bundled_example_is_valid() -> None:
    text = EXAMPLE.read_text(encoding="utf-8")
    shown = text.partition("#   [product]\n")[2]
    product = tomllib.loads("\n".join(line[4:] for line in shown.splitlines()))
    content = tomllib.loads(text)
    with_product = content | {
        "product": product,
        "reasons": content["reasons"] | dict.fromkeys(product, "Shown."),
    }

    assert load_reading(EXAMPLE)[AmbiguityID.A1] == "eventual"
    assert len(product) == 6
    for document in (content, with_product):
        VALIDATOR.validate(document)
        assert reads(document)


def read_or_refused(path: Path) -> bool:
    """Return whether a file is read as a complete reading, or rejected with a one-line message."""
    try:
        reading = load_reading(path)
    except UnusableInput as error:
        return str(error).isprintable()
    return set(reading.choices) == set(AmbiguityID)


@pytest.mark.parametrize("ambiguity", AMBIGUITIES.values(), ids=lambda one: one.id)
def test_every_choice_can_be_made(ambiguity: Ambiguity) -> None:
    """The schema and the reader accept every choice, and reject only contradictions."""
    for choice in ambiguity.choices:
        name = ambiguity.id.value
        document = plain(
            base="windows-observed",
            choices={name: choice.name},
            reasons={name: "Why not."},
            product={},
        )
        contradiction = (name, choice.name) in {
            ("A1", "immediate"),
            ("A4", "at-first-online"),
            ("A4", "on-change-only"),
        }

        assert VALIDATOR.is_valid(document)
        assert reads(document) != contradiction


SHIPPED = ", ".join(f'"{name}"' for name in READINGS)
SEE = "see docs/reference/formats.md for the format"


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            'A1 = "optional"',
            'A1 = "eventualy"',
            (
                'FILE:6: got unknown choice "eventualy" for A1 (Must a change made while online '
                'be captured, and how soon?) at choices.A1; allowed: "immediate", "eventual", '
                '"optional"; next: did you mean "eventual"?'
            ),
        ),
        (
            'A1 = "optional"',
            'A999 = "optional"',
            (
                'FILE:6: got unknown ambiguity "A999" at choices.A999; '
                f"allowed: A1 to A{len(AmbiguityID)}; next: "
                "to see an ambiguity and its choices, run: clusckpt rules A1"
            ),
        ),
        (
            'A1 = "Seen in our log."\n',
            "",
            (
                'FILE:6: got missing reason for "A1" at choices.A1; allowed: a reason, with its '
                "source, for each entry in [choices] and [product]; next: add A1 to the [reasons] "
                "table"
            ),
        ),
        (
            'exclude-keys = "ExcludeKeys in our main.cf."',
            'exclude-keys = " "',
            (
                'FILE:13: got missing reason for "exclude-keys" at product.exclude-keys; allowed: '
                "a reason, with its source, for each entry in [choices] and [product]; next: add "
                "exclude-keys to the [reasons] table"
            ),
        ),
        (
            "[reasons]\n",
            '[reasons]\nA2 = "Why?"\n',
            (
                'FILE:8: got unused reason for "A2" at reasons.A2; allowed: reasons only for '
                'entries in [choices] and [product]: "A1", "restore-same-node", "exclude-keys"; '
                "next: add the matching entry, or remove the reason"
            ),
        ),
        (
            'name = "ours"',
            'name = "mscs-page"',
            (
                'FILE:2: got reserved name "mscs-page" (used by a built-in reading) at name; '
                f"allowed: a name other than {SHIPPED}; next: choose another name for the reading"
            ),
        ),
        (
            'name = "ours"',
            'name = "Our Reading"',
            (
                'FILE:2: got invalid value "Our Reading" at name; allowed: text that matches '
                f"^[a-z0-9][a-z0-9-]{{0,59}}$; next: correct the value; {SEE}"
            ),
        ),
        (
            'name = "ours"',
            'name = "ours\\n"',
            (
                r'FILE:2: got invalid reading name "ours\u000a" at name; allowed: lowercase '
                "letters, digits and hyphens; next: choose another name for the reading"
            ),
        ),
        (
            'summary = "What our logs show."',
            'summary = ""',
            (
                'FILE:3: got invalid summary "" at summary; allowed: one line of 1 to 100 '
                "characters; next: describe the reading in one line"
            ),
        ),
        (
            'base = "vcs-regrep"',
            'base = "vcs-regrpe"',
            (
                'FILE:4: got unknown base reading "vcs-regrpe" at base; allowed: a built-in '
                f'reading: {SHIPPED}; next: did you mean "vcs-regrep"?'
            ),
        ),
        (
            'base = "vcs-regrep"\n',
            "",
            (
                'FILE: got missing field "base"; allowed: an object with the fields "format", '
                f'"name", "summary", "base"; next: add the field; {SEE}'
            ),
        ),
        (
            'base = "vcs-regrep"\n',
            'base = "vcs-regrep"\nauthor = "me"\n',
            (
                'FILE:5: got unknown field "author" at author; allowed: the fields "format", '
                '"name", "summary", "base", "choices", "reasons", "product"; next: remove the '
                f"field; {SEE}"
            ),
        ),
        (
            "clusckpt-reading/1",
            "clusckpt-reading/2",
            (
                'FILE:1: got unexpected format "clusckpt-reading/2" at format; allowed: '
                '"clusckpt-reading/1"; next: check the file name and the format version'
            ),
        ),
        (
            "restore-same-node = false",
            "restore-same-nodes = false",
            (
                'FILE:12: got unknown field "restore-same-nodes" at product.restore-same-nodes; '
                'allowed: the fields "restore-when", "restore-same-node", "restore-force", '
                '"exclude-keys", "ignore-subkeys", "most-checkpoints"; next: did you mean '
                '"restore-same-node"?'
            ),
        ),
        (
            "restore-same-node = false",
            'restore-same-node = "no"',
            (
                'FILE:12: got invalid value "no" at product.restore-same-node; allowed: true or '
                f"false; next: correct the value; {SEE}"
            ),
        ),
        (
            "restore-same-node = false",
            "most-checkpoints = 0",
            (
                "FILE:12: got invalid value 0 at product.most-checkpoints; allowed: an integer "
                f"from 1 to 4294967295; next: correct the value; {SEE}"
            ),
        ),
        (
            "restore-same-node = false",
            'restore-when = "later"',
            (
                'FILE:12: got invalid value "later" at product.restore-when; allowed: '
                f'"before-online", "continuous"; next: correct the value; {SEE}'
            ),
        ),
        (
            "exclude-keys = ['Software\\Acme\\Cache']",
            "exclude-keys = ['Software', 2020-01-01]",
            (
                "FILE:13: got invalid value 2020-01-01 at product.exclude-keys[1]; allowed: text; "
                f"next: correct the value; {SEE}"
            ),
        ),
        (
            "exclude-keys = ['Software\\Acme\\Cache']",
            "exclude-keys = ['\\Software\\Acme']",
            (
                r'FILE:13: got leading backslash in key "\Software\Acme" at '
                "product.exclude-keys[0]; allowed: a key relative to HKEY_LOCAL_MACHINE, such as "
                r"Software\Example (CKPT-ADD-REGISTRY: Do not use a leading backslash); next: use "
                r'"Software\Acme"'
            ),
        ),
        (
            "restore-same-node = false",
            'restore-when = "continuous"',
            (
                'FILE:12: got missing reason for "restore-when" at product.restore-when; allowed: '
                "a reason, with its source, for each entry in [choices] and [product]; next: add "
                "restore-when to the [reasons] table"
            ),
        ),
        (
            'A1 = "optional"',
            'A1 = "immediate"',
            (
                'FILE:5: got conflicting choice "may-mix" inherited from "vcs-regrep" for A40 at '
                'choices.A40; allowed: "atomic", because A1 is "immediate": an immediate capture '
                "is always atomic; next: select compatible choices and give a reason for each; "
                "to see the choices, run: clusckpt rules A40"
            ),
        ),
    ],
)
def test_invalid_field_is_reported_with_its_line(
    tmp_path: Path, old: str, new: str, message: str
) -> None:
    """One change to a good file gives the complete message, with the line of the change."""
    assert old in TEXT
    assert message_of(tmp_path, TEXT.replace(old, new, 1)) == message


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        (b"", "FILE: got empty file; allowed: a reading in clusckpt-reading/1; "),
        (b"MZ\x90\x00\x03", "FILE:1: got a character that was lost "),
        (b"a = \x00\x01", "FILE:1: got NUL character "),
        (b"[" * 100, "FILE:1: got invalid TOML "),
        (b"a = " + b"[" * 1900, "FILE: got arrays or tables nested too deeply; "),
        (b"x" * 70_000, "FILE: got a TOML document of 70000 characters; "),
        (b"# a comment\n" * 10_000, "FILE: got a TOML document of 120000 characters; "),
        (b'{"format": "clusckpt-reading/1"}', "FILE:1: got invalid TOML "),
        (b"# nothing", 'FILE: got missing field "format"; '),
        (
            b'format = "clusckpt-cluster/1"',
            'FILE:1: got unexpected format "clusckpt-cluster/1" at format',
        ),
        (TEXT.encode() + b"choices = 1\n", 'FILE:14: got unknown field "choices" at product.'),
    ],
)
def test_malformed_file_is_rejected(tmp_path: Path, raw: bytes, message: str) -> None:
    """The error describes what the file contains instead of a reading."""
    assert message_of(tmp_path, raw).startswith(message)


def test_missing_file_and_directory_are_rejected(tmp_path: Path) -> None:
    """The error states which of the two it is."""
    for path, came in ((tmp_path / "none.toml", "no such file"), (tmp_path, "a directory")):
        with pytest.raises(UnusableInput) as refused:
            load_reading(path)

        assert refused.value.came == came


@pytest.mark.parametrize(
    "document",
    [
        plain(name=1),
        plain(name="Ours"),
        plain(summary=None),
        plain(summary=""),
        plain(summary="x" * 101),
        plain(base="nothing"),
        plain(choices=[]),
        plain(choices={"A1": 1}),
        plain(choices={"A1": "sometimes"}),
        plain(choices={"B1": "eventual"}),
        plain(reasons={"A1": ""}),
        plain(reasons={"A99": "Why?"}),
        plain(product=1),
        plain(product={"restore_when": "continuous"}),
        plain(product={"exclude-keys": "Software"}),
        plain(product={"exclude-keys": [["Software"]]}),
        plain(product={"most-checkpoints": True}),
        plain(unknown=1),
        {name: value for name, value in plain().items() if name != "name"},
        [],
    ],
)
def test_schema_and_reader_reject_invalid_structure(document: object) -> None:
    assert not VALIDATOR.is_valid(document)
    assert not reads(document)


def test_schema_and_reader_accept_valid_structure() -> None:
    assert VALIDATOR.is_valid(plain())
    assert reads(plain())


@pytest.mark.parametrize(
    "document",
    [
        plain(name="mscs-page"),
        plain(reasons={}),
        plain(choices={}),
        plain(product={"exclude-keys": ["\\Software"]}),
        plain(choices={"A1": "immediate"}),
    ],
)
def test_reader_rejects_what_the_schema_cannot_express(document: dict[str, Any]) -> None:
    assert VALIDATOR.is_valid(document)
    assert not reads(document)


@given(data=st.data())
@settings(max_examples=300)
def test_corrupted_file_never_crashes_the_reader(
    tmp_path_factory: pytest.TempPathFactory, data: st.DataObject
) -> None:
    raw = TEXT.encode()
    start = data.draw(st.integers(0, len(raw)))
    end = data.draw(st.integers(start, min(len(raw), start + 20)))
    pieces = [b"[[", b"=", b"'", b'"""', b"\xff", b"\n", b".a.a", b"1979-05-27", b"nan", b"{}"]
    piece = data.draw(st.binary(max_size=4) | st.sampled_from(pieces))
    path = tmp_path_factory.getbasetemp() / "spoilt.toml"
    path.write_bytes(raw[:start] + piece + raw[end:])

    assert read_or_refused(path)


def test_schema_lists_choices() -> None:
    """The schema names each choice, so that an editor can offer it."""
    properties = committed_schema("reading-1.schema.json")["$defs"]["ReadingFile"]["properties"]

    assert json.dumps(properties["choices"]["properties"]["A25"]["enum"]) == (
        '["fatal", "logged-and-survived"]'
    )
