"""The catalogue of scenarios, each with the rules that it puts to the test; a module a subject."""

from typing import Final

from clusckpt.testkit.conformance.catalogue.changes import CHANGES, RESTORES
from clusckpt.testkit.conformance.catalogue.codes import CODES
from clusckpt.testkit.conformance.catalogue.containers import CONTAINERS
from clusckpt.testkit.conformance.catalogue.lifecycle import FAILURES, LIFE
from clusckpt.testkit.conformance.scenarios import Scenario

__all__ = ["CATALOGUE"]

CATALOGUE: Final[tuple[Scenario, ...]] = (
    *CHANGES,
    *RESTORES,
    *CODES,
    *CONTAINERS,
    *LIFE,
    *FAILURES,
)
"""Every scenario, in the order in which they take turns to be in focus."""
