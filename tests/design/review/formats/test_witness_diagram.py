"""The witness diagram of a finding has few columns and ends with the data loss."""

import pytest
from hypothesis import given, settings

from clusckpt.design.review import ReviewInput, document_of, review_design
from clusckpt.design.review.formats.page import witness_figure
from clusckpt.reporting.diagram import MoveKind
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import Cluster
from tests.support.design.designs import clusters
from tests.support.design.review.formats.designs import sql_server, three_findings


def test_only_the_two_resources_are_drawn() -> None:
    """The two SQL Server instances have 14 keys in total, but only the shared key is drawn."""
    run = witness_figure(sql_server().document.findings[0], MSCS_PAGE_RULES)

    assert run is not None
    assert (
        list(run.diagram.roots.values())
        == ["SOFTWARE\\Microsoft\\SQL Server Cryptographic Provider"] * 2
    )
    assert [len(lane.columns) for lane in run.chart.lanes] == [3, 2, 2]  # one stays on its node


def test_finding_without_a_conflict_has_no_witness() -> None:
    """Resources that possible owners keep apart have no witness."""
    assert witness_figure(three_findings().document.findings[-1], MSCS_PAGE_RULES) is None


@pytest.mark.long
@settings(max_examples=25)
@given(clusters(known=True))
def test_every_witness_ends_with_the_data_loss(cluster: Cluster) -> None:
    """The last step overwrites the shared data with that of another resource.

    The keys of a container are not lost permanently, because its stored copy still has them.
    """
    review = review_design(ReviewInput(cluster, ("design",)))
    for finding in document_of(review, with_witnesses=True).findings:
        run = witness_figure(finding, MSCS_PAGE_RULES)
        if run is not None:
            assert not any(step.violation for step in run.diagram.steps)
            assert run.marked == len(run.diagram.steps)
            assert MoveKind.RESTORE in {move.kind for move in run.diagram.steps[-1].moves}
