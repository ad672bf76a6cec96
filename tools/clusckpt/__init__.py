r"""The public API: the reference model, trace oracle, design review and conformance kit.

Start with `step`, which returns every allowed outcome of an event in a state. The names in
`__all__` are documented in docs/reference/library.md. They are imported lazily, because pytest
imports this package in every run to load its plugin.

>>> from clusckpt import MSCS_PAGE_RULES, initial_state, replay, step
>>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, RegistryCheckpoint
>>> from clusckpt_spec.formats.cluster import Resource
>>> from clusckpt_spec.formats.events import OnlineClusterResource, RegSetValueEx
>>> from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
>>> root = RegistryCheckpoint("Software\\Acme")
>>> resource = Resource("SQL", group="G", registry_checkpoints=(root,))
>>> cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (resource,))
>>> header = Header(TRACE_FORMAT, cluster, registry={"N1": {"Software\\Acme": {"Port": 1}}})

The outcomes of one event, under the reading that follows Microsoft's "Checkpointing" page:

>>> outcomes = step(initial_state(header), OnlineClusterResource("SQL"), MSCS_PAGE_RULES)
>>> sorted(outcome.status.name for outcome in outcomes)
['ERROR_IO_PENDING', 'ERROR_SUCCESS']

The verdict on a trace in which a restart did not overwrite an offline change:

>>> change = RegSetValueEx("N1", "Software\\Acme", "Port", 2)
>>> seen = Observation(registry={"N1": {"Software\\Acme": {"Port": 2}}})
>>> online = TraceLine(3, OnlineClusterResource("SQL"), "ERROR_SUCCESS", seen)
>>> report = replay(header, [TraceLine(2, change), online], MSCS_PAGE_RULES)
>>> report.kind.value, report.violation.line, str(report.violation.rule)
('violates', 3, 'CKPT-OFFLINE-OVERWRITTEN')
"""

from importlib import import_module as _import_module
from typing import TYPE_CHECKING

from clusckpt.moved import keep_old_names as _keep_old_names

if TYPE_CHECKING:
    from clusckpt.checking.api import check
    from clusckpt.design.api import collision_graph, review, review_html
    from clusckpt.files.cluster_file import load_cluster
    from clusckpt.files.trace_file import load_trace
    from clusckpt.oracle import Report, VerdictKind
    from clusckpt.oracle.api import initial_state, replay, rulebook, step
    from clusckpt.testkit.api import conform
    from clusckpt_model.rules import (
        KB174070_RULES,
        MS_CMRP_RULES,
        MSCS_PAGE_RULES,
        WINDOWS_OBSERVED_RULES,
        Rulebook,
    )
    from clusckpt_model.state import ClusterState
    from clusckpt_model.steps import Outcome

__all__ = [
    "KB174070_RULES",
    "MSCS_PAGE_RULES",
    "MS_CMRP_RULES",
    "WINDOWS_OBSERVED_RULES",
    "ClusterState",
    "Outcome",
    "Report",
    "Rulebook",
    "VerdictKind",
    "check",
    "collision_graph",
    "conform",
    "initial_state",
    "load_cluster",
    "load_trace",
    "replay",
    "review",
    "review_html",
    "rulebook",
    "step",
]

_MODULE_EXPORTS = {
    "clusckpt.checking.api": ("check",),
    "clusckpt_model.state": ("ClusterState",),
    "clusckpt_model.steps": ("Outcome",),
    "clusckpt.design.api": ("collision_graph", "review", "review_html"),
    "clusckpt.testkit.api": ("conform",),
    "clusckpt.files.cluster_file": ("load_cluster",),
    "clusckpt.files.trace_file": ("load_trace",),
    "clusckpt.oracle": ("Report", "VerdictKind"),
    "clusckpt.oracle.api": ("initial_state", "replay", "rulebook", "step"),
}
"""The public names that each module defines. The others are in `clusckpt_model.rules`."""

_keep_old_names()


def __getattr__(name: str) -> object:
    """Import a public name on first use."""
    if name not in __all__:
        message = f"module {__name__!r} has no attribute {name!r}"
        raise AttributeError(message)
    source = next(
        (module for module, names in _MODULE_EXPORTS.items() if name in names),
        "clusckpt_model.rules",
    )
    return getattr(_import_module(source), name)


def __dir__() -> list[str]:
    """Return the public names, including those that are not imported yet."""
    return __all__
