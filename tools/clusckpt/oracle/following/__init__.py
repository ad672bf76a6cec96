"""Stage 3: follow the lines on the model, and keep every state that explains them.

A *follower* consumes a trace line by line, and *rejects* a line that leaves it no state. Start
with `follower`, which has the loop, and `explicit.line`, which applies a line to listed states.

| Class | Module | Purpose |
|---|---|---|
| `BaseFollower` | `follower` | the loop over the lines; the abstract base of all the others |
| `Follower` | `follower` | follows every run with a list of states; the reference for tests |
| `ProductFollower` | `factored.follower` | follows every run, root by root; base of the next two |
| `FactoredFollower` | `bounds.follower` | adds lower and upper bounds, for too many states |
| `OrdinaryFollower` | `ordinary.follower` | follows only the ordinary run |

Despite its name, `FactoredFollower` is not in `factored`, which has only its base class.

`factory` chooses one for a trace, and `impossible` finds what no event at all can explain.
`rejection` has what they return: the observed and the allowed values, but no rule.
"""

from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.explicit.line import apply_line
from clusckpt.oracle.following.explicit.observation import copy_of
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factory import (
    FollowerFactory,
    Position,
    follow_watched,
    follower_for,
    is_standard,
)
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.key_differences import EXCERPT
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower

__all__ = [
    "EXCERPT",
    "UNDECIDED_ERRORS",
    "FactoredFollower",
    "FollowerFactory",
    "OrdinaryFollower",
    "Position",
    "ProductFollower",
    "apply_line",
    "copy_of",
    "follow_watched",
    "follower_for",
    "is_standard",
]
