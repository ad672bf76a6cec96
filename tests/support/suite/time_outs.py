"""Test a time-out without depending on the speed of the machine."""

from contextlib import suppress

from clusckpt.testkit.systems.system import SystemFault


def with_longer_time_outs(check, seconds):
    """Call `check` with a short time-out, and if it fails, with two longer ones.

    Such a test waits for the whole time-out, so it must be short. But on a busy machine, the work
    that should finish in time can run into it too.
    """
    for longer in seconds, 5 * seconds:
        with suppress(AssertionError, SystemFault):
            return check(longer)
    return check(20 * seconds)
