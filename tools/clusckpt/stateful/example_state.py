"""What a machine records about its example. Hypothesis creates a new machine for each one."""

import sys
from contextlib import ExitStack
from dataclasses import dataclass, field

from clusckpt.testkit.conformance.generators.walk import SWARM_BYTES


@dataclass
class ExampleState:
    """The state that lasts for a whole example, however often the system is reset.

    Attributes:
        outer_error: an exception that the caller was already handling when it created the machine.
        swarm: the drawn bytes that select which features the random walk uses.
        is_skipped: whether the example makes no calls, because it only varies an earlier one.
        has_run_histories: whether small histories have taken the place of the walk.
        is_in_burst: whether more writes follow the present call, so that nothing is observed yet.
        invariant_checks: how often Hypothesis has checked the invariants, which it does at the
            start and after each step.
        own_steps: how many of those steps were the machine's own, and not a rule of a subclass.
        resets: how often the system was reset. After a failure, they count towards `max_shrinks`.
        signals: restores the handler of SIGTERM when it is closed.
        withholding: until it is closed, what Hypothesis prints goes to `output`.
        output: the printed steps of the final example, which shrinking may yet replace.
    """

    outer_error: BaseException | None = field(default_factory=sys.exception)
    swarm: bytes = bytes(SWARM_BYTES)
    is_skipped: bool = False
    has_run_histories: bool = False
    is_in_burst: bool = False
    invariant_checks: int = 0
    own_steps: int = 0
    resets: int = 0
    signals: ExitStack = field(default_factory=ExitStack)
    withholding: ExitStack = field(default_factory=ExitStack)
    output: list[str] = field(default_factory=list)

    @property
    def is_first_step(self) -> bool:
        """Whether no rule has run before the present one."""
        return self.invariant_checks <= 1

    @property
    def has_only_own_steps(self) -> bool:
        """Whether no rule of a subclass has run. One check precedes the first step."""
        return self.invariant_checks == self.own_steps + 1

    @property
    def has_walk(self) -> bool:
        """Whether the example makes random calls."""
        return not (self.is_skipped or self.has_run_histories)
