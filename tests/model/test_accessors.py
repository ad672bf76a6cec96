"""Tests for the public accessors of `ClusterState`."""

import pytest

from clusckpt import initial_state
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.formats.values import RawValue

TREE = {
    r"Software\Acme": {"Port": 1, "": "text"},
    r"Software\Acme\Sub": {"Odd": RawValue("REG_SZ", "00")},
}


def test_accessors_preserve_case_and_ignore_it_in_lookups():
    state = initial_state(SmallCluster(registry={"N1": TREE}).header)

    assert state.registry("n1") == {"Software": {}, **TREE}
    assert state.stored_copy("sql", r"software\acme") == TREE
    assert state.stored_copy("SQL", r"Software\Other") is None
    assert (state.resource_state("sql"), state.owner("sql")) == ("Offline", "N1")
    with pytest.raises(KeyError):
        state.registry("N3")
