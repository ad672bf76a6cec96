"""With `harmless_captures`, an online resource may store a root if that replaces no data."""

from dataclasses import replace

import pytest

from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.names import fold
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_model.steps.internal import capturable
from clusckpt_spec.formats import events
from tests.support.model.drive import ADD_CRYPTO, with_root
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

BOX = "1\\\\Box"
CAPTURE = events.CaptureCheckpoint("A", KEY)

pytestmark = pytest.mark.parametrize("is_allowed", [False, True])


def rules(is_allowed):
    return replace(WINDOWS_OBSERVED_RULES, harmless_captures=is_allowed)


def test_a_root_without_a_copy_may_be_captured_while_online(is_allowed):
    cluster = with_root(rules(is_allowed))
    cluster.do(events.OnlineClusterResource("A"))
    cluster.do(events.LoseStoredCopy("A", KEY))
    copies = [len(outcome.state.copies) for outcome in cluster.outcomes(CAPTURE)]

    assert len(capturable(cluster.rules, cluster.state, fold("A"))) == is_allowed
    assert copies == [1] * is_allowed


def test_a_capture_of_an_equal_tree_must_be_logged_and_changes_nothing(is_allowed):
    cluster = with_root(rules(is_allowed))
    assert not cluster.can(CAPTURE)

    cluster.do(events.OnlineClusterResource("A"))

    assert [outcome.state for outcome in cluster.outcomes(CAPTURE)] == [cluster.state] * is_allowed
    assert not capturable(cluster.rules, cluster.state, fold("A"))


def test_a_container_or_a_deleted_root_is_not_captured(is_allowed):
    cluster = with_root(rules(is_allowed))
    cluster.do(events.CryptGenKey("N1", BOX, "keys"))
    cluster.control("A", ADD_CRYPTO, BOX)
    cluster.do(events.LoseStoredCopy("A", KEY))
    cluster.do(events.RegDeleteTree("N1", KEY))
    cluster.do(events.OnlineClusterResource("A"))

    assert not cluster.can(events.CaptureCheckpoint("A", BOX))
    assert not cluster.can(CAPTURE)


def test_the_guards_allow_a_first_copy(is_allowed):
    lines = "1 set N1 5", "2 Started A N1 5", "3 NodeCrash N1", "4 Started A N2 5"
    log = Definition.of(tiny_log(*lines, registry={}), rules(is_allowed))

    assert (find_run(log) is not None) == is_allowed
