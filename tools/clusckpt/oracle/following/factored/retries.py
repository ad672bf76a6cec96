"""What a follower changes before it tries a line again: the layout, or the precision.

A component that overflows drops to the next level of `Precision` that can help. For example, if a
cell has too many rows, its captures first become single steps (`NO_SNAPSHOTS`). That would not
reduce the number of control states, so a component with too many of those goes straight to
`FEW_CONTROLS`.
"""

from dataclasses import replace

from clusckpt.oracle.common.candidates import TooManyCandidates
from clusckpt.oracle.following.factored.component import Overflow
from clusckpt.oracle.following.factored.layout import LayoutTooFine
from clusckpt.oracle.following.factored.regrouping import Regrouping
from clusckpt.oracle.following.factored.routing import Router
from clusckpt.oracle.following.factored.states import FactoredStates
from clusckpt.oracle.following.factored.transitions import Precision


def regrouped(states: FactoredStates, request: LayoutTooFine) -> FactoredStates:
    """Return the states in a coarser layout.

    Raises:
        Overflow: if the merged components have too many states.
    """
    regrouping = Regrouping(states.layout, states.components, request)
    rules = states.components[0].model.rules
    try:
        components = regrouping.apply()
    except TooManyCandidates:
        raise Overflow(regrouping.numbers) from None
    router = Router(states.layout, rules, states.router.platform)
    return replace(states, components=components, router=router)


def with_lower_precision(states: FactoredStates, overflow: Overflow) -> FactoredStates:
    """Return the states with the overflowing components at the next precision that can help.

    Raises:
        Overflow: if there is no lower precision.
    """
    components = {number: states.components[number] for number in overflow.components}
    best = min(component.precision for component in components.values())
    if best is Precision.SAMPLED:
        raise overflow
    lower = Precision(best + 1)
    has_snapshots = states.components[0].model.rules.delays_captures
    if lower is Precision.NO_SNAPSHOTS and (overflow.is_of_controls or not has_snapshots):
        lower = Precision.FEW_CONTROLS
    return states.with_components(
        {
            number: component.with_precision(max(lower, component.precision))
            for number, component in components.items()
        }
    )
