"""A class is not asked to add a nested root if its reading refuses one (A22)."""

from dataclasses import replace

import pytest

import clusckpt
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.shapes.cluster import Cluster, path, under
from tests.support.stateful.machine_runs import machine_summary

CHOICES = {**WINDOWS_OBSERVED.choices, "A22": "refused", "A45": "not-followed"}
NO_NESTING = replace(WINDOWS_OBSERVED, name="no-nesting", choices=CHOICES)


class NestedRootError(Exception):
    """The refusal of `Flat`."""


class Flat(Cluster):
    """A correct product that refuses nested roots."""

    checkpoint_features = ("deletion",)

    def add_checkpoint(self, resource, key):
        """Raise an exception, because a class has no status."""
        if any(under(own, path(key)) or under(path(key), own) for own in self.roots[resource]):
            raise NestedRootError
        super().add_checkpoint(resource, key)


def test_the_machine_passes_under_a_reading_that_refuses_nested_roots():
    assert machine_summary(create_system=Flat, reading=NO_NESTING, large_trees=False)


def test_the_machine_adds_a_nested_root_under_another_reading():
    with pytest.raises(NestedRootError):
        machine_summary(create_system=Flat, large_trees=False)


@pytest.mark.long
def test_conform_passes_under_a_reading_that_refuses_nested_roots():
    assert clusckpt.conform(Flat, readings=[NO_NESTING], budget=10).passed
