"""Graphs for other programs: read back by networkx and by Graphviz."""

import json
import subprocess
from io import BytesIO
from xml.etree import ElementTree as ET

import networkx as nx
import pytest

from clusckpt.design.review.formats.graphs import dot, graphml
from tests.support.design.review.formats.designs import (
    Reviewed,
    hostile,
    sql_server,
    three_findings,
)
from tests.support.pages.traces import HOSTILE
from tests.support.suite.programs import program

SVG_TEXT = "{http://www.w3.org/2000/svg}text"


def drawn(of: Reviewed) -> dict[str, str]:
    """Return the shape of each label, as Graphviz reads it from the DOT output."""
    text = dot(of.document, of.cluster)
    done = subprocess.run(  # noqa: S603 - our own graph
        [program("dot"), "-Tjson0"], input=text.encode(), capture_output=True, check=True
    )
    return {one["label"]: one["shape"] for one in json.loads(done.stdout)["objects"]}


def test_graphml_has_nodes_resources_keys_and_findings() -> None:
    of = sql_server()
    graph = nx.read_graphml(BytesIO(graphml(of.document, of.cluster).encode()))
    told = {one["name"]: one for _, one in graph.nodes(data=True)}

    assert told["N1"]["kind"] == "node"
    assert told["SQL Server (A)"]["finding"] == "5decdab214d7"
    shared = told[r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"]
    assert (shared["kind"], shared["severity"]) == ("registry key", "one-failure")
    assert told["SQL Server Agent (A)"]["finding"] == ""
    assert {one["relation"] for _, _, one in graph.edges(data=True)} == {
        "may run on",
        "checkpoints",
    }


def test_dot_has_nodes_and_resources_and_keys_of_findings() -> None:
    assert drawn(three_findings()) == {
        "N1": "box3d",
        "N2": "box3d",
        "N3": "box3d",
        **dict.fromkeys("ABCDEF", "box"),
        r"✖ Software\\Now": "folder",
        r"▲ Software\\Then": "folder",
        r"◇ Software\\Never": "folder",
    }


LIKE_ESCAPES = ["R&D <b>", "a&amp;b", "&#65;", 'a\\nb\\N\\"', "\\G", "<<b>a</b>>", "a\\"]


@pytest.mark.parametrize("name", LIKE_ESCAPES)
def test_dot_label_shows_the_name_literally(name: str) -> None:
    """Graphviz interprets no part of a name as an entity, an escape or a tag."""
    of = hostile(name)
    done = subprocess.run(  # noqa: S603 - our own graph
        [program("dot"), "-Tsvg"],
        input=dot(of.document, of.cluster).encode(),
        capture_output=True,
        check=True,
    )
    shown = {"".join(one.itertext()) for one in ET.fromstring(done.stdout).iter(SVG_TEXT)}  # noqa: S314 - our own

    assert {f"1{name}", f"2{name}", f"R1{name}", f"R2{name}"} <= shown


@pytest.mark.parametrize("name", [HOSTILE, '"', "\\", 'a" [shape=star]; b [label="', "\x01\ufffe"])
def test_hostile_names_are_escaped_in_dot_and_graphml(name: str) -> None:
    """Graphviz and an XML parser read any name as plain text."""
    of = hostile(name)
    graph = nx.read_graphml(BytesIO(graphml(of.document, of.cluster).encode()))

    assert set(drawn(of).values()) == {"box3d", "box", "folder"}
    assert len(graph) == 5
