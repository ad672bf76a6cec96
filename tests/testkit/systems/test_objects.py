"""What `ObjectSystem` reports of the values that an object returns."""

from types import SimpleNamespace

import pytest

from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import ObserveParams
from tests.support.stateful.replicators import Replicator


@pytest.mark.parametrize(
    ("returned", "observed"),
    [
        ({"port": 1, "other": 2}, {"Port": 1, "other": 2}),
        ({}, {"Port": None}),
        ({"port": 1, "PORT": 2}, {"port": 1, "PORT": 2}),
    ],
    ids=["as written", "missing", "two spellings are both kept"],
)
def test_spelling_of_value_names(returned, observed):
    system = ObjectSystem(Replicator)
    system.calls = SimpleNamespace(read_key=lambda _node, _key: returned)
    seen = system.observe(ObserveParams(registry={"N1": {"Software": ("Port",)}}))

    assert seen.registry == {"N1": {"Software": observed}}
