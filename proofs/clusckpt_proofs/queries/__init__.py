"""Check user-written invariants and reachability queries against the transition system.

Start reading at `checking`. The names in `__all__` are public.
"""

from clusckpt_proofs.queries.bounded import Bounds
from clusckpt_proofs.queries.checking import check_invariant
from clusckpt_proofs.queries.loading import load_queries
from clusckpt_proofs.queries.query import (
    Query,
    for_all,
    invariant,
    reachable,
    step_property,
    there_exists,
)
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import (
    DELETED,
    FAILED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE,
    ONLINE_PENDING,
)

__all__ = [
    "DELETED",
    "FAILED",
    "OFFLINE",
    "OFFLINE_PENDING",
    "ONLINE",
    "ONLINE_PENDING",
    "Bounds",
    "Query",
    "QueryResult",
    "QueryVerdict",
    "State",
    "check_invariant",
    "for_all",
    "invariant",
    "load_queries",
    "reachable",
    "step_property",
    "there_exists",
]
