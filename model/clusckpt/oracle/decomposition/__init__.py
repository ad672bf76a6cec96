"""Following a trace in the parts of a cluster that cannot influence each other.

Start by reading `layout`, which says what the parts are; `follower_for` is what `judge` uses.
"""

from clusckpt.core.rules import Rulebook
from clusckpt.oracle.decomposition.follower import PartwiseFollower, SeparateFollower
from clusckpt.oracle.search_mode import SearchMode
from clusckpt_spec.formats.trace import Header

__all__ = ["PartwiseFollower", "SeparateFollower", "follower_for"]


def follower_for(
    header: Header, rules: Rulebook, *, goes_on: bool = False, mode: SearchMode = SearchMode.EVERY
) -> PartwiseFollower | SeparateFollower:
    """Begin to follow a trace, in the way that is quick for one with or without missing lines."""
    if header.missing and mode is SearchMode.EVERY:
        return SeparateFollower(header, rules, goes_on=goes_on)
    return PartwiseFollower(header, rules, goes_on=goes_on, mode=mode)
