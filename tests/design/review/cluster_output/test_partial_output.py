"""A review claims only what its input shows, and harmless output changes nothing."""

import networkx as nx
import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/partial"


def review(names):
    return clusckpt.review(*(DATA / name for name in names.split()))


@pytest.mark.parametrize(
    ("names", "status"),
    [
        ("no-collision.json extra-resource-uncut.txt", 3),
        ("apartid.json owners-cut-contradict-collector.txt", 3),
        ("design.yaml t1-no-header.txt", 1),
        ("design.yaml t4-slow-key.ps5.txt", 3),
        ("rsa-providers.yaml", 3),
        ("design.yaml t2-provider-split.txt", 3),
        ("design.yaml t3-slow-wrap.txt", 3),
        ("apart.json resources-80-then-autosize.txt", 0),
        ("no-collision.json checkpoints-cut-then-registry-only.txt", 0),
        ("apart.json dependency-cut.txt", 0),
        ("coll.json name-only-resources.txt", 1),
        ("no-collision.json network-only.txt", 0),
        ("sufficient/full-console.txt sufficient/cp.txt", 0),
        ("sufficient/five-nodes.txt sufficient/cp.txt sufficient/owners-cut.txt", 0),
        ("sufficient/full-console.txt sufficient/key3.ok.txt", 0),
    ],
)
def test_status(names, status):
    assert review(names).status == status


@pytest.mark.parametrize("name", ["t2-provider-split.txt", "t3-slow-wrap.txt"])
def test_no_name_is_invented(name):
    document = review(f"design.yaml {name}")

    assert {*document.free, *(r for part in document.not_known for r in part.resources)} == {
        "Fax",
        "Mail Relay",
    }
    assert "Mail Relay" not in document.free
    assert not document.findings


def test_the_rows_below_a_wrapped_header_are_read(tmp_path):
    design = (DATA / "design.yaml").read_text("utf-8").replace("Mail Relay", "Mail")
    design += "  - {name: Web, group: Fax, possible_owners: [N1, N2]}\n"
    (tmp_path / "design.yaml").write_text(design, "utf-8")
    document = clusckpt.review(tmp_path / "design.yaml", DATA / "t6-wrapped-header.txt")

    assert [finding.resources for finding in document.findings] == [("Mail", "Web")]
    assert not document.unreadable


@pytest.mark.parametrize("text", ["", "Dear colleague, here is the output.\n"])
def test_an_unusable_file_prevents_a_pass_but_hides_no_finding(tmp_path, text):
    (tmp_path / "output.txt").write_text(text, "utf-8")

    assert clusckpt.review(DATA / "coll.json", tmp_path / "output.txt").status == 1
    with pytest.raises(UnusableInput):
        clusckpt.review(DATA / "no-collision.json", tmp_path / "output.txt")


@pytest.mark.parametrize(
    ("first", "second", "status"),
    [
        ("3\\Microsoft Base DSS", "13\\Microsoft Enhanced DSS and Diffie-Hellman", 3),
        ("3\\Microsoft Base DSS", "1\\Microsoft Strong", 0),
        ("12\\Microsoft RSA SChannel", "24\\Microsoft Enhanced RSA and AES", 3),
        ("1\\Acme", "1\\Microsoft Strong", 0),
    ],
)
def test_one_name_under_two_providers(tmp_path, first, second, status):
    resources = (
        f"  - {{name: {name}, group: {name}, possible_owners: [N1, N2],\n"
        f"     crypto_checkpoints: ['{provider} Cryptographic Provider\\Seal']}}\n"
        for name, provider in zip(("Fax", "Mail"), (first, second), strict=True)
    )
    head = (DATA / "design.yaml").read_text("utf-8").partition("  - name")[0]
    (tmp_path / "design.yaml").write_text(head + "".join(resources), "utf-8")

    assert clusckpt.review(tmp_path / "design.yaml").status == status


def test_a_function_of_the_user_may_be_called_to_pydot():
    def to_pydot(graph):
        return sorted(graph.nodes)

    graph = clusckpt.collision_graph(DATA / "coll.json")

    assert to_pydot(graph) == sorted(nx.Graph(graph).nodes)


@pytest.mark.parametrize(("resource", "status"), [("Mail Relay", 0), ("Other", 3)])
def test_a_table_whose_second_column_is_one_character_wide_is_read(tmp_path, resource, status):
    """PowerShell prints the header of such a column from top to bottom."""
    rows = [("Name", "S"), *(("", letter) for letter in "tate"), ("----", "-")]
    rows += [("Fax", "O"), (resource, "O")]
    table = "".join(f"{name:<10} {state}\n" for name, state in rows)
    narrow = tmp_path / "narrow.txt"
    narrow.write_text(f"PS> Get-ClusterResource | Format-Table -AutoSize\n\n{table}PS> ", "utf-8")

    assert clusckpt.review(DATA / "design.yaml", narrow).status == status
