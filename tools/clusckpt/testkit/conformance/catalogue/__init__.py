"""The catalogue of test scenarios, with one module per topic. See `scenarios` for the types.

Sequences of writes, moves and failures belong to `walk`. The few that remain here are the short
programs that a person runs in a console session.
"""

from typing import Final

from clusckpt.testkit.conformance.catalogue.changes import CHANGES, RESTORES
from clusckpt.testkit.conformance.catalogue.codes import CODES
from clusckpt.testkit.conformance.catalogue.containers import CONTAINERS
from clusckpt.testkit.conformance.catalogue.lifecycle import FAILURES, LIFECYCLE
from clusckpt.testkit.conformance.scenarios import Scenario

__all__ = ["CATALOGUE"]

CATALOGUE: Final[tuple[Scenario, ...]] = (
    *CHANGES,
    *RESTORES,
    *CODES,
    *CONTAINERS,
    *LIFECYCLE,
    *FAILURES,
)
"""All scenarios, in the order in which a run focuses on them."""
