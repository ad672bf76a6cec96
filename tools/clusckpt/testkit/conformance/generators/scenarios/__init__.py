"""The test scenarios, with one module per topic. See `builder` for the types.

Sequences of writes, moves and failures belong to `walk`. The few that remain here are the short
programs that a person runs in a console session.
"""

from typing import Final

from clusckpt.testkit.conformance.generators.scenarios.builder import Scenario
from clusckpt.testkit.conformance.generators.scenarios.changes import CHANGES, RESTORES
from clusckpt.testkit.conformance.generators.scenarios.codes import CODES
from clusckpt.testkit.conformance.generators.scenarios.containers import CONTAINERS
from clusckpt.testkit.conformance.generators.scenarios.lifecycle import FAILURES, LIFECYCLE

__all__ = ["SCENARIOS"]

SCENARIOS: Final[tuple[Scenario, ...]] = (
    *CHANGES,
    *RESTORES,
    *CODES,
    *CONTAINERS,
    *LIFECYCLE,
    *FAILURES,
)
"""All scenarios, in the order in which a run focuses on them."""
