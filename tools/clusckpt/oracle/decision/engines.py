"""Choose what decides a trace: the followers, the search of the guards, or both."""

from enum import Enum, auto

from clusckpt.oracle.following.factory import is_standard
from clusckpt.oracle.ordering.problem import is_covered, is_defined, log_of
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace


class Engine(Enum):
    """What decides a trace; see `engine_for`."""

    FOLLOWERS = auto()
    GUARDS = auto()
    GUARDS_AND_MODEL = auto()
    MODEL_IN_GUARDS_ORDER = auto()


def engine_for(trace: PreparedTrace, *, is_ordinary: bool, times_matter: bool = False) -> Engine:
    """Return the engine that decides the ordinary run of a trace, or every run.

    - `FOLLOWERS`: any trace but a timed log with `Started`, `Stopped`, overlapping calls or an
      unknown outcome. They take the lines in the most likely order. If the times could change that
      verdict, ask again with `times_matter`.
    - `GUARDS`: a timed log with only the events that `clusckpt_model.logs` defines, under a
      built-in reading. It conforms if and only if the guards have a run.
    - `GUARDS_AND_MODEL`: any other trace, such as an application's log with a backup. Without a run
      of the guards it violates. A run is a pass only if the model accepts it too.
    - `MODEL_IN_GUARDS_ORDER`: the same, if the guards lack something that the reading or an event
      allows. They only propose an order, so the model has to confirm a violation as well.
    """
    history = trace.history
    is_concurrent = history and history.is_timed and (history.has_lifetimes or history.has_choices)
    if not (is_concurrent or times_matter):
        return Engine.FOLLOWERS
    log = log_of(trace, history_of(trace), is_ordinary=is_ordinary)
    if not (is_standard(trace.rules) and is_covered(log)):
        return Engine.MODEL_IN_GUARDS_ORDER
    return Engine.GUARDS if is_defined(log) else Engine.GUARDS_AND_MODEL


def history_of(trace: PreparedTrace) -> History:
    """Return a trace as the guards need it. One that is in file order stays so."""
    return trace.history or History(trace.header, list(trace.lines))
