"""What one poll shows that no earlier line explains. `unexplained` finds it, and guards use it."""

from dataclasses import dataclass, field
from typing import Final

from clusckpt_model.logs.cluster import Resource
from clusckpt_model.logs.moments import Moment

ORDERLY: Final = "an unlogged stop or move, with a save"
ABRUPT: Final = "an unlogged failure or crash, without a save"


@dataclass(slots=True)
class News:
    """What one poll shows of one group, in view of the earlier lines.

    Attributes:
        change: `ORDERLY` or `ABRUPT` if no line explains the poll. `ABRUPT` allows both.
        restarted, stopped: the members whose start or stop is that change.
        may_move: that change may be a failover.
        join: the join that explains that change as a failback, which cannot begin before it.
        may_follow_change: the poll has no owner, and the next one that has shows a change.
        stays: until the next poll, no line needs the group to move because a member has failed.
        still_failed: the members that an earlier line shows as failed too, each with that line.
        contradicts_move: the owner is not the target of a move that has just succeeded.
    """

    change: str | None = None
    restarted: set[Resource] = field(default_factory=set)
    stopped: set[Resource] = field(default_factory=set)
    may_move: bool = False
    join: Moment | None = None
    may_follow_change: bool = False
    stays: bool = False
    still_failed: dict[Resource, Moment] = field(default_factory=dict)
    contradicts_move: bool = False
