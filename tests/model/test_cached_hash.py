"""Tests that a state caches its hash and that copies of it do not inherit the cached value."""

import copy
import pickle

from clusckpt.examples import two_nodes


def test_cached_hash_is_not_copied() -> None:
    """A copied state omits its cached hash, because string hashes differ between processes."""
    state = two_nodes()
    hash(state)
    travelled = pickle.loads(pickle.dumps(state))  # noqa: S301 - our own bytes

    assert hasattr(state, "_hash")
    assert not hasattr(travelled, "_hash")
    assert travelled == state
    assert hash(travelled) == hash(state) == hash(copy.deepcopy(state))
