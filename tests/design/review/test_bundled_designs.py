"""The bundled designs match their sources, and reviews find the problems reported there."""

from importlib import resources
from pathlib import Path

import pytest

from clusckpt.design.review import document_of, read_design, review_design
from clusckpt_spec.formats.review import ReviewDocument, Witness
from tests.support.messages import assert_facts
from tests.support.samples import matching

CLUSTERS = Path(str(resources.files("clusckpt").joinpath("data", "clusters")))
SHARED = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"


def reviewed(name: str) -> ReviewDocument:
    """The review of a bundled design, with witnesses."""
    return document_of(review_design(read_design([CLUSTERS / name])), with_witnesses=True)


def last(witness: Witness) -> dict[str, tuple[str | None, str | None]]:
    """Return the values that the last step changed, before and after."""
    return {
        f"{change.part} {change.of}": (change.before, change.after)
        for change in witness.steps[-1].changed
    }


@pytest.mark.rule("CKPT-INSTANCES")
def test_checkpointing_page_example_loses_data() -> None:
    """A[1] moves to node 0, where its data replace those of A[0] in the registry and the copy."""
    (finding,) = reviewed("page-example.yaml").findings
    witness = finding.witness

    assert witness is not None
    assert finding.resources == ("A[0]", "A[1]")
    assert (witness.replaced, witness.replacing, witness.node) == ("A[0]", "A[1]", "node 0")
    assert last(witness) == {
        "owner Group of A[1]": ("node 1", "node 0"),
        "registry node 0": ("A[0]", "A[1]"),
        "copy A[0]": ("A[0]", "A[1]"),
    }


@pytest.mark.rule("CKPT-INSTANCES")
def test_shared_key_management_key_loses_data() -> None:
    """RC17: B moves to N1 and replaces what A left in the shared key; nothing else is flagged."""
    review = reviewed("sql-key-management.yaml")
    (finding,) = review.findings
    witness = finding.witness

    assert witness is not None
    assert finding.repair is not None
    assert finding.resources == ("SQL Server (A)", "SQL Server (B)")
    assert finding.roots == (SHARED,)
    assert_facts(
        finding.repair.refusal,
        f"{SHARED} of SQL Server (B)",
        "cannot be renamed",
        "SQL Server expects",
        "documentation",
        "Azure Key Vault",
        "cannot be kept on separate nodes",
        "at least 2 possible owners",
    )
    assert (review.undecided, review.unreadable, review.status) == ((), (), 1)
    assert len(review.free) == 4
    assert last(witness) == {
        "owner SQL Server (B)": ("N2", "N1"),
        "registry N1": ("SQL Server (A)", "SQL Server (B)"),
        "copy SQL Server (A)": ("SQL Server (A)", "SQL Server (B)"),
    }


def test_every_design_is_tested() -> None:
    assert {path.name for path in matching(CLUSTERS, "*")} == {
        "page-example.yaml",
        "sql-key-management.yaml",
    }
