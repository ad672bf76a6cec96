"""The review options for a fleet, in a form that can be sent to other processes."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from hashlib import sha256
from importlib import metadata

from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import ReviewOptions
from clusckpt.design.review.options import FailOn
from clusckpt_spec.formats.review import Acceptance

VERSION = metadata.version("clusckpt")


@dataclass(frozen=True, slots=True)
class Task:
    """The options for every review of a fleet, and the version of clusckpt that runs them.

    A fleet takes no reading: the findings are the same under all that describe Windows.
    """

    strategy: RepairStrategy = RepairStrategy.NAMES
    fail_on: FailOn = FailOn.TWO_FAILURES
    accepted: Mapping[str, Acceptance] = field(default_factory=dict)
    version: str = VERSION

    def options(self) -> ReviewOptions:
        """Return the options for a single review."""
        return ReviewOptions(strategy=self.strategy, fail_on=self.fail_on, accepted=self.accepted)

    def fingerprint(self, *read: object) -> str:
        """Return a digest of the options and the input, which together determine the result.

        >>> Task().fingerprint(["a"]) == Task(fail_on=FailOn.NEVER).fingerprint(["a"])
        False
        """
        accepted = sorted(
            (fingerprint, acceptance.reason, acceptance.until, acceptance.severity)
            for fingerprint, acceptance in self.accepted.items()
        )
        inputs = self.version, self.strategy, self.fail_on, accepted, read
        return sha256(json.dumps(inputs).encode()).hexdigest()
