"""Notes on the class attributes of a machine that have no effect."""

from collections.abc import Iterator
from typing import Any, Final

from clusckpt.messages.text import listed
from clusckpt.testkit.systems.methods import ALL_OPERATIONS

_CAN_BE_LEFT_OUT: Final = (*ALL_OPERATIONS, "QuorumChange")


def unused_settings(machine: Any, base: Any) -> Iterator[str]:  # noqa: ANN401 - it imports this module
    """Yield a note for each attribute of a machine that differs from its base class in vain."""
    own_class = type(machine)
    if machine.command and own_class.create_system is not base.create_system:
        yield "`create_system` does not apply, because the machine has a `command`"
    if not machine.command and machine.timeout != base.timeout:
        yield "`timeout` does not apply, because the machine has no `command`"
    if unknown := [name for name in own_class.left_out if name not in _CAN_BE_LEFT_OUT]:
        yield (
            f"`left_out` does not apply to {listed(unknown)}; expected a list with some of "
            + ", ".join(_CAN_BE_LEFT_OUT)
        )
