"""Choose what decides a trace: the followers, the search of the guards, or both."""

from enum import Enum, auto

from clusckpt.oracle.following.factory import is_standard
from clusckpt.oracle.ordering.problem import is_covered, is_defined
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt_model.logs.cluster import Log


class Engine(Enum):
    """What a search of the guards proves; see `engine_for`."""

    GUARDS = auto()
    GUARDS_AND_MODEL = auto()
    MODEL_IN_GUARDS_ORDER = auto()


def starts_with_followers(trace: PreparedTrace) -> bool:
    """Return whether the followers get a trace before the guards do.

    They get any trace but a timed log with `Started`, `Stopped`, overlapping calls or an unknown
    outcome. They take the lines in the most likely order, and the guards are searched afterwards
    only if the times could change that verdict.
    """
    history = trace.history
    return not (history and history.is_timed and (history.has_lifetimes or history.has_choices))


def engine_for(log: Log, *, checks_data: bool) -> Engine:
    """Return what decides a log whose guards are searched, with or without the guard on data.

    - `GUARDS`: a timed log with only the events that `clusckpt_model.logs` defines, under a
      built-in reading. It conforms if and only if the guards have a run.
    - `GUARDS_AND_MODEL`: any other trace, such as an application's log with a backup. Without a run
      of the guards it violates. A run is a pass only if the model accepts it too.
    - `MODEL_IN_GUARDS_ORDER`: the same, if the guards lack something that the reading or an event
      allows. They only propose an order, so the model has to confirm a violation as well.
    """
    if not (checks_data and is_standard(log.rules) and is_covered(log)):
        return Engine.MODEL_IN_GUARDS_ORDER
    return Engine.GUARDS if is_defined(log) else Engine.GUARDS_AND_MODEL


def history_of(trace: PreparedTrace) -> History:
    """Return a trace as the guards need it. One that is in file order stays so."""
    return trace.history or History(trace.header, list(trace.lines))
