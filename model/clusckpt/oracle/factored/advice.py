"""Say what to observe so that a trace with too many possible states gets a verdict."""

from collections.abc import Collection

from clusckpt.core.names import fold
from clusckpt.oracle.factored.layout import Layout
from clusckpt.oracle.replay import MAX_NAMED_RESOURCES
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Observation, TraceLine


def what_to_observe(
    cluster: Cluster, layout: Layout, numbers: Collection[int], line: TraceLine, *, of_data: bool
) -> str:
    """Name something that is missing from the line at which some components had too many states.

    `of_data` is whether the versions of the data were too many, rather than the resource states.
    """
    seen = line.observed or Observation()
    resources = [entry for entry in cluster.resources if layout.component_of(entry.name) in numbers]
    states, owners = {*map(fold, seen.states)}, {*map(fold, seen.owners)}
    copies = {(fold(name), fold(root)) for name, roots in seen.stored.items() for root in roots}
    missing = {
        "the states of": {entry.name for entry in resources if fold(entry.name) not in states},
        "the owner of": {entry.group for entry in resources if fold(entry.group) not in owners},
        "the stored copies of": {
            root.key
            for entry in resources
            for root in entry.registry_checkpoints
            if (fold(entry.name), fold(root.key)) not in copies
        },
    }
    for what, names in reversed(missing.items()) if of_data else missing.items():
        if names:
            return f"record {what} {_listed(names)} at line {line.number}"
    return (
        f"record the steps that the cluster service took after line {line.number}, such as "
        "FailoverClusterGroup, BringOnline and RestoreCheckpoint"
    )


def _listed(names: Collection[str]) -> str:
    more = len(names) - MAX_NAMED_RESOURCES
    return ", ".join(sorted(names)[:MAX_NAMED_RESOURCES]) + f" and {more} more" * (more > 0)
