"""The record has the nodes that decide each result, and the members that limit them."""

import hashlib
import re

import pytest

import clusckpt
from clusckpt.design.review.formats.markdown import markdown
from clusckpt.design.review.formats.page import page
from clusckpt.design.review.report.placements import Placements
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.commands import run
from tests.support.pages.browsing import HtmlReader
from tests.support.pages.traces import HOSTILE
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/placement"
NODES = ("N1", "N2", "N3", "N4")


def record_rows(text):
    """Return the rows of the record in Markdown or HTML, without tags."""
    record = text.rpartition("What was reviewed")[2].partition("<script")[0]
    return re.sub("<.*?>", " ", record).splitlines()


def row_of(rows, *words):
    (row,) = (row for row in rows if all(word in row for word in words))
    return row


def nodes_in(text):
    return sorted({*re.findall(r"N\d", text)})


def design(*members, owners=NODES, dependencies=(), owner="N1"):
    """One group, with a service that has a checkpoint."""
    keys = (RegistryCheckpoint(r"Software\Litware"),)
    service = Resource("Service", "G", "", "", owners, dependencies, keys)
    others = (Resource(name, "G", possible_owners=nodes) for name, nodes in members)
    return Cluster(CLUSTER_FORMAT, NODES, (Group("G", owner),), (service, *others))


@pytest.mark.parametrize("form", ["markdown", "html"])
def test_record_names_the_disks_that_keep_services_apart(form):
    rows = record_rows(run("review", DATA / "apart-by-disks.yaml", "--format", form).stdout)

    for name, nodes in (("A", ["N1", "N2"]), ("B", ["N3", "N4"])):
        assert nodes_in(row_of(rows, f"Service {name}", "Litware", f"Disk {name}")) == nodes


def test_text_names_the_disks_that_keep_services_apart():
    lines = run("review", DATA / "apart-by-disks.yaml").stdout.splitlines()

    assert nodes_in(row_of(lines, "Service B", "Disk B")) == ["N3", "N4"]


@pytest.mark.parametrize("form", ["markdown", "html"])
def test_record_has_groups_owners_and_the_reading(form):
    path = TEST_DATA / "designs/repairs/two-rooms.yaml"
    rows = record_rows(run("review", path, "--format", form).stdout)

    for group in clusckpt.load_cluster(path).groups:
        start = rf"(- Group `| +){re.escape(group.name)}(`: owner `| +){group.owner}\W+(can|PRD)"
        assert any(re.match(start, row) for row in rows)
    assert nodes_in(row_of(rows, r"FIN2\Cluster", "FIN2 Data")) == ["N2", "N3", "N4"]
    assert "limited" not in row_of(rows, r"FIN\Cluster")
    assert row_of(rows, "mscs-page", "interpretation", "taken literally")


@pytest.mark.parametrize(
    ("cluster", "nodes", "limits"),
    [
        (design(("Disk", NODES)), "N1, N2, N3, N4", []),
        (design(("Disk", NODES), owners=("n2", "n1")), "N1, N2", ["its own"]),
        (design(("Disk", NODES[:3]), ("IP", ("N1", "N2", "N4"))), "N1, N2", ["Disk", "IP"]),
        (design(("Disk", NODES[:2]), ("Log", NODES[:2])), "N1, N2", ["Disk, Log"]),
        (design(("Disk", NODES[:2]), owners=NODES[:3]), "N1, N2", ["its own", "Disk"]),
        (design(("Disk", ("N2",)), dependencies=("Disk",)), "N2", ["Disk"]),
        (design(("Disk", ("N2",))), "N1, N2 (N1 only until its group moves)", ["Disk"]),
        (design(("Disk", ()), dependencies=("Disk",)), "no node", ["Disk"]),
        (design(("Disk", None)), "N1, perhaps N2, N3, N4", ["Disk (possible owners not known)"]),
        (design(("Disk", NODES[:2]), owners=None), "perhaps N1, N2", ["Service", "Disk"]),
        (design(owners=None), "unknown nodes", ["Service"]),
    ],
)
def test_placement_has_the_nodes_and_every_limit(cluster, nodes, limits):
    placement = Placements(cluster).of_resource("Service")

    assert placement.nodes == nodes
    assert all(text.startswith(name) for text, name in zip(placement.limits, limits, strict=True))


def test_a_pass_names_its_limits_as_text():
    cluster = design((HOSTILE, NODES[:2]), ("IP", NODES[:3]))
    review = clusckpt.review(cluster)
    html = clusckpt.review_html(review, cluster)
    harmless = design(("Disk", NODES[:2]), ("IP", NODES[:3]))
    expected = HtmlReader(clusckpt.review_html(clusckpt.review(harmless), harmless))

    assert review.status == 0
    assert row_of(record_rows(markdown(review, harmless)), "Litware", "Disk", "IP")
    assert row_of(record_rows(html), "Litware", "limited by", "IP")
    assert [tag for tag, _ in HtmlReader(html).elements] == [tag for tag, _ in expected.elements]


@pytest.mark.parametrize("form", ["markdown", "html"])
def test_record_has_the_nodes_that_replication_reaches(form):
    path, reading = DATA / "apart-by-disks.yaml", "live-pair"
    rows = record_rows(run("review", path, "--reading", reading, "--format", form).stdout)

    assert nodes_in(row_of(rows, "Service A", "Litware").partition("copies reach")[2]) == [*NODES]


def test_many_inputs_are_signed_with_one_hash():
    cluster, hashes = design(), {f"{number}.reg": str(number) * 64 for number in range(6)}
    html = page(clusckpt.review(cluster), cluster, clusckpt.MSCS_PAGE_RULES, hashes)
    record, _, approval = html.partition("<h2>Approval")
    lines = "".join(f"{digest}\n" for digest in hashes.values())

    assert all(digest in record for digest in hashes.values())
    assert hashlib.sha256(lines.encode()).hexdigest() in approval
