"""What is asked of every cluster of a fleet, in a form that other processes can be sent."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from hashlib import sha256
from importlib import metadata

from clusckpt.design.repairs import Means
from clusckpt.design.review import Terms
from clusckpt.design.review.options import FailOn
from clusckpt_spec.formats.review import Acceptance

VERSION = metadata.version("clusckpt")


@dataclass(frozen=True, slots=True)
class Task:
    """The terms of every review, and the version that carries them out.

    A fleet needs no reading: witnesses are executed under one, and findings are the same in all.
    """

    means: Means = Means.NAMES
    fail_on: FailOn = FailOn.TWO_FAILURES
    accepted: Mapping[str, Acceptance] = field(default_factory=dict)
    version: str = VERSION

    def terms(self) -> Terms:
        """The terms of one review."""
        return Terms(means=self.means, fail_on=self.fail_on, accepted=self.accepted)

    def fingerprint(self, *read: object) -> str:
        """A digest of the task and of what was read: all that a review depends on.

        >>> Task().fingerprint(["a"]) == Task(fail_on=FailOn.NEVER).fingerprint(["a"])
        False
        """
        accepted = sorted((one, why.reason, why.until) for one, why in self.accepted.items())
        told = self.version, self.means, self.fail_on, accepted, read
        return sha256(json.dumps(told).encode()).hexdigest()
