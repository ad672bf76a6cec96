"""Reports keep keys readable, call a container a container, and make each remark once."""

import io
import re

import msgspec
import pytest
from rich.console import Console

import clusckpt
from clusckpt.design.review import show_review
from clusckpt.design.review.formats.summary import summary_of
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.commands import run
from tests.support.pages.browsing import HtmlReader
from tests.support.samples import TEST_DATA

PRODUCTION = TEST_DATA / "designs/repairs/two-rooms.yaml"
DEEP_KEY = "\\".join(("Software", *(f"Department{number}" for number in range(12))))


def sharing(key, containers=()):
    """Two groups on two nodes that checkpoint the same key and containers."""
    nodes, keys = ("N1", "N2"), (RegistryCheckpoint(key),)
    resources = (Resource(name, name, "", "", nodes, (), keys, containers) for name in "AB")
    return Cluster(CLUSTER_FORMAT, nodes, (Group("A", "N1"), Group("B", "N2")), (*resources,))


def words_at(width, review):
    stream = io.StringIO()
    show_review(Console(file=stream, width=width), review)
    # A baseline entry is copied, so it stays on one line.
    lines = [line for line in stream.getvalue().splitlines() if not line.startswith("- {finger")]
    assert max(len(line.rstrip()) for line in lines) <= width
    return {*re.findall(r"\w+", stream.getvalue())}


@pytest.mark.parametrize("design", [PRODUCTION, sharing(DEEP_KEY)], ids=["production", "deep"])
def test_no_word_is_split_at_any_width(design):
    review = clusckpt.review(design, witness=True)
    whole = words_at(1000, review)

    for width in (80, 87, 100, 120):
        assert words_at(width, review) == whole


def test_a_container_is_not_called_a_key():
    finding = run("review", PRODUCTION).stdout.partition("Finding 3")[2]
    html = " ".join(HtmlReader(run("review", PRODUCTION, "--format", "html").stdout).text)

    assert "container" in finding.splitlines()[0]
    assert finding.splitlines()[2].split()[0] == "container"
    assert re.search(r"container \d 24\\", html)
    assert not re.search(r"key \d 24\\|keys keys", html)


def test_summary_names_the_kind_that_is_renamed():
    """The registry key comes first, and cannot be renamed."""
    cluster = sharing(r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider", ("1\\P\\Box",))
    review = clusckpt.review(cluster)
    findings = sorted(review.findings, key=lambda finding: bool(finding.repair.names))
    sentences = summary_of(msgspec.structs.replace(review, findings=tuple(findings))).sentences

    assert any("its own key container" in sentence for sentence in sentences)


@pytest.mark.parametrize("form", ["text", "markdown", "html"])
def test_readers_of_a_shared_key_are_named_once_and_disks_never(form):
    report = run("review", PRODUCTION, "--format", form).stdout
    _, rest = report.split("Resources that may read data")
    remark = " ".join(re.split(r"\n\n(?!- )|</p>", rest)[0].split())

    assert [name for name in ("Scan Web", "MSMQ-Orders", "FINSQL") if name not in remark] == []
    assert not re.search("Disk|Data", remark)


def test_the_diagram_heads_a_shared_key_as_one_and_draws_labels_over_arrows():
    html = run("review", PRODUCTION, "--format", "html").stdout

    assert ">key 1 = 2<" in html
    assert not re.search(r'class="moved [^\n]*\n<path class="halo"', html)
