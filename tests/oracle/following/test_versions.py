"""A burst of writes is summarized by symbolic trees."""

from clusckpt.oracle.following.factored.versions import Version, summarized_apart
from clusckpt_model.registry import RegistryKey, Value

TREES = [RegistryKey().with_value(Value("v", 3, bytes([number]))) for number in range(10)]


def test_a_symbolic_tree_never_stands_for_a_known_one():
    """Otherwise two states that the follower treats as different could be equal."""
    summary = [*summarized_apart(TREES, known=[TREES[4]])]
    options = {tree for part in summary if isinstance(part, Version) for _, tree in part.options()}

    assert options == {*TREES} - {TREES[4], TREES[-1]}
    assert [part for part in summary if not isinstance(part, Version)] == [TREES[4], TREES[-1]]
