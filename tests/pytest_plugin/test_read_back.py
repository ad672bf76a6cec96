"""After many writes, `watch` reads back only what a write can have changed."""

import pytest

from clusckpt.pytest_plugin.read_back import ExpectedTrees
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation


@pytest.mark.parametrize(("found", "is_expected"), [(None, True), ({}, False)])
def test_deleting_a_missing_key_must_not_create_it(found, is_expected):
    seen = Observation(registry={"N1": {"Software": {}}})
    trees = ExpectedTrees(seen, lambda _, key: found if key.endswith("App") else {})

    assert trees.match_after(events.RegDeleteTree("N1", "Software\\App")) is is_expected
