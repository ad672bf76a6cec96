"""Test the CLIXML reader on an independent implementation's output and on malicious XML."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from psrpcore.types import PSCryptoProvider, PSCustomObject, serialize_clixml

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts, Unread
from clusckpt.importers.powershell import clixml as clixml_tree
from clusckpt.importers.powershell.clixml import CLIXML, DEPTH_LIMIT, ClixmlTree, unescape
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts

NAMES = st.text(st.characters(codec="utf-8"), min_size=1, max_size=6)
VALUES = st.recursive(
    st.none() | st.integers(0, 9) | st.text(st.characters(codec="utf-8"), max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(NAMES, inner, min_size=1),
    max_leaves=8,
)


def written(value: object) -> object:
    """Convert a value to the form that psrpcore accepts."""
    if isinstance(value, dict):
        return PSCustomObject(**{name: written(inner) for name, inner in value.items()})
    return [written(inner) for inner in value] if isinstance(value, list) else value


def as_read(value: object) -> object:
    """Return a value as the reader returns it, with numbers as text."""
    if isinstance(value, dict):
        return {name: as_read(inner) for name, inner in value.items()}
    if isinstance(value, list):
        return [as_read(inner) for inner in value]
    return str(value) if isinstance(value, int) else value


@given(st.lists(VALUES, max_size=3))
def test_psrpcore_output_is_read(values: list[object]) -> None:
    """Every character and every repeated object survives the round trip."""
    objects = [written(value) for value in values]
    text = serialize_clixml([*objects, *objects], PSCryptoProvider())

    assert ClixmlTree(text, "a.xml").content == [as_read(value) for value in values] * 2


def objs(inside: str) -> FileContents:
    """A file of Export-Clixml with some elements in it."""
    start = '<Objs Version="1.1.0.1" xmlns="http://schemas.microsoft.com/powershell/2004/04">'
    return FileContents("a.xml", f"{start}\n{inside}</Objs>".encode())


def test_enums_are_read_as_text_and_errors_have_lines() -> None:
    """An enumeration is read as its display text, and an unreadable value has its line number."""
    state = "<Obj N='{}'><TN><T>System.Enum</T></TN><ToString>Up</ToString><I32>0</I32></Obj>"
    named = "<S N='Name'>{}</S>"
    key = named.format("Software\\A")
    contents = objs(
        f"<Obj><Props>{named.format('N1')}{state.format('State')}</Props></Obj>"
        f"<Obj><Props>{named.format('N2')}{state.format('State')}</Props></Obj>\n"
        f"<Obj RefId='7'><Props>{key}\n{state.format('Role')}</Props></Obj>\n"
        "<Ref RefId='7'/>"
    )

    assert CLIXML.recognises(contents)
    facts = CLIXML.read(contents)
    (unread,), (assumed,) = facts.unread, facts.assumed
    assert facts == Facts(
        nodes=("N1", "N2"),
        unread=(Unread(3, r"Software\A  Up", unread.reason),),
        assumed=(assumed,),
    )
    assert_facts(unread.reason, "unrecognized object", '"name", "role"')
    assert_facts(assumed, "a.xml:2:", "no command", "complete")
    assert assumed.endswith(": nodes")


def test_collections_and_dictionaries_give_their_entries() -> None:
    """A collection gives its entries, not its properties; a dictionary is read like an object."""
    nodes = "<IE><S>N1</S><S>N2</S></IE><Props><I32 N='Count'>2</I32></Props>"
    named = "<En><S N='Key'>{}</S><S N='Value'>{}</S></En>"
    group = named.format("Name", "G") + named.format("GroupType", "Unknown")
    owners = f"<En><S N='Key'>PreferredOwners</S><Obj N='Value'>{nodes}</Obj></En>"

    assert CLIXML.read(objs(f"<Obj><DCT>{group}{owners}</DCT></Obj>")).groups == (
        GroupFacts("G", preferred_owners=("N1", "N2")),
    )


def test_lone_surrogate_is_not_passed_on() -> None:
    """Such text cannot be written to a UTF-8 file."""
    named = "<Obj><Props><S N='Name'>R</S><S N='OwnerGroup'>{}</S></Props></Obj>"
    facts = CLIXML.read(objs(named.format("_xD83D_") + named.format("_xD83D__xDE00_")))

    assert [one.group for one in facts.resources] == [None, "\N{GRINNING FACE}"]
    assert [one.reason for one in facts.unread] == ["the OwnerGroup contains an unpaired surrogate"]


def test_cyclic_and_shared_references_are_read_once() -> None:
    """The input has a self-referencing object, and lists that are shared 200 levels deep."""
    itself = "<Obj RefId='0'><Props><S N='Name'>R</S><Ref N='OwnerGroup' RefId='0'/></Props></Obj>"
    lists = "<Obj RefId='a0'><LST><S>x</S></LST></Obj>" + "".join(
        f"<Obj RefId='a{at + 1}'><LST><Ref RefId='a{at}'/><Ref RefId='a{at}'/></LST></Obj>"
        for at in range(200)
    )
    facts = CLIXML.read(objs(itself + lists))

    assert facts.resources == (ResourceFacts("R"),)
    (unread,) = facts.unread
    assert_facts(unread.reason, "OwnerGroup", "not fully defined")


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("_x0041__X0042_", "AB"),
        ("_xD83D__xDE00_", "\N{GRINNING FACE}"),
        ("_xD83D_", "\ud83d"),
        ("_x005F_x0041_", "_x0041_"),
        ("_x41_ _", "_x41_ _"),
    ],
)
def test_escapes_are_decoded_as_utf_16(text: str, reason: str) -> None:
    """Text that is not an escape is unchanged."""
    assert unescape(text) == reason


LAUGHS = '<!DOCTYPE a [<!ENTITY a "ha"><!ENTITY b "&a;&a;">]>\n<Objs><S>&b;</S></Objs>'


@pytest.mark.parametrize(
    ("text", "came"),
    [
        (LAUGHS, "a.xml:1: got XML with a document type declaration (DTD)"),
        ("<Objs>\n<S>", "a.xml:2: got invalid XML (no element found)"),
        ("<Objs>&a;</Objs>", "a.xml:1: got invalid XML (undefined entity)"),
        ("<Objs>\n</S>", "a.xml:2: got invalid XML (mismatched tag)"),
        ("<a>" * 10_000, f"a.xml:1: got XML nested deeper than {DEPTH_LIMIT} elements"),
    ],
)
def test_malicious_or_truncated_xml_is_rejected(text: str, came: str) -> None:
    """Entities, truncated text and deep nesting are rejected with the line number."""
    with pytest.raises(UnusableInput) as refused:
        CLIXML.read(FileContents("a.xml", text.encode()))

    assert_facts(str(refused.value), f"{came};", "Export-Clixml", "right file", "copied completely")


def test_number_of_elements_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    """The limit exists because every element uses memory."""
    monkeypatch.setattr(clixml_tree, "ELEMENT_LIMIT", 3)

    assert ClixmlTree("<Objs><S/><S/></Objs>", "a.xml").content == ["", ""]
    with pytest.raises(UnusableInput, match=r"^a\.xml:1: got more than 3 XML elements; "):
        ClixmlTree("<Objs><S/><S/><S/></Objs>", "a.xml")


@pytest.mark.parametrize("text", ["<Events/>", "Objs", "{}", LAUGHS])
def test_other_xml_is_not_recognized(text: str) -> None:
    assert not CLIXML.recognises(FileContents("a.xml", text.encode()))
