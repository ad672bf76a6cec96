"""The test cluster that the markers and fixtures of a test configure."""

from os import PathLike
from typing import Final
from weakref import WeakSet

import pytest

from clusckpt.pytest_plugin.notes import FallbackCluster
from clusckpt.pytest_plugin.summary import add_note
from clusckpt.testkit.systems.small_cluster import FIXTURE_NAME, SmallCluster
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Header
lazy from clusckpt.pytest_plugin.arguments import AnyCluster

_WITH_APPLIED_MARKERS: Final[WeakSet[pytest.Item]] = WeakSet()
"""The tests for which our own fixture has run."""

_REMEDIES_FOR_PARAMS: Final = {
    "The requested fixture has no parameter defined": "add it to the test's arguments",
    "maybe unittest.TestCase subclass": "write a test function that has it as an argument",
}
"""By pytest's failure for a fixture with `params`, or for one that needs such a fixture."""


def built_in_cluster(item: pytest.Item) -> SmallCluster:
    """Return the value of our own `checkpoint_cluster` fixture."""
    _WITH_APPLIED_MARKERS.add(item)
    return with_markers(SmallCluster(), item)


def with_markers(cluster: SmallCluster, item: pytest.Item) -> SmallCluster:
    """Apply the markers of a test. Its own take precedence over its class's and its module's."""
    changes: dict[str, object] = {}
    for marker in reversed(list(item.iter_markers(FIXTURE_NAME))):
        changes |= marker.kwargs
        if marker.args:
            add_note(item, f"the {FIXTURE_NAME} marker ignores arguments without a keyword")
    return cluster(**changes)


def configured_cluster(request: pytest.FixtureRequest) -> AnyCluster | FallbackCluster:
    """Request the `checkpoint_cluster` fixture, which a project may have overridden."""
    item = request.node
    try:
        cluster = request.getfixturevalue(FIXTURE_NAME)
    except pytest.fail.Exception as error:
        for failure, remedy in _REMEDIES_FOR_PARAMS.items():
            if failure in str(error):
                return _fallback(item, "it has params", remedy)
        raise
    if not isinstance(cluster, SmallCluster | Header | Cluster | str | PathLike):
        # The project uses the name for something else, which has always been allowed.
        return _fallback(item, f"it is a {type(cluster).__name__}", "return a SmallCluster from it")
    # A fixture that builds on ours has seen the markers, and may have changed their fields.
    if item in _WITH_APPLIED_MARKERS or not item.get_closest_marker(FIXTURE_NAME):
        return cluster
    if isinstance(cluster, SmallCluster):
        return with_markers(cluster, item)
    add_note(item, f"the {FIXTURE_NAME} marker does not apply: the fixture is not a SmallCluster")
    return cluster


def _fallback(item: pytest.Item, cause: str, remedy: str) -> FallbackCluster:
    note = (
        f"the {FIXTURE_NAME} fixture does not apply, because {cause}; watch used the default "
        f"cluster with the markers; to use the fixture, {remedy}"
    )
    add_note(item, note)
    return FallbackCluster(with_markers(SmallCluster(), item), note)
