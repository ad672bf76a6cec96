"""Short fixed programs for bugs that a random program seldom reaches, or hides at once.

An orderly stop saves the whole tree, and so repairs a wrong stored copy before anything has
restored it. These programs therefore end with a crash or a failure, if the system offers one.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from itertools import chain
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.awkward_data import JOINERS
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.exclusions import MAX_ROOTS, Exclusion, is_excluded
from clusckpt.testkit.systems.methods import event_of, method_of
from clusckpt_model.initial import initial_state
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from clusckpt_spec.formats.events import AnyEvent, QuorumChange
from clusckpt_spec.formats.values import WrittenValue

_MAX_SHARING: Final = 7
"""Each resource that shares a root multiplies the work of judging a system that restores early."""


def short_programs(
    start: ResetParams,
    hosts: Sequence[str],
    operations: Collection[str],
    exclusions: Collection[Exclusion],
    own_value: WrittenValue | None,
    *,
    any_cluster: bool,
) -> Iterator[Program]:
    """Yield the programs that a system has the operations for.

    Args:
        start: a cluster that has a root.
        hosts: the nodes that can run the resource of its first root.
        operations: the supported calls, by the name of the method or else of the event.
        exclusions: the input to leave out.
        own_value: the only data to write, if any.
        any_cluster: whether a program may start with other resources and roots.
    """
    resource = next(r for r in start.cluster.resources if r.registry_checkpoints)
    name = resource.name
    root = resource.registry_checkpoints[0].key
    owner = initial_state(Program(start, ()).header).owner(name)
    online = event_of("online", name)
    wait = event_of("wait")
    others = [node for node in hosts if node != owner]
    endings = (
        [event_of("crash", owner)] if others else [],
        [event_of("fail", name), online],
        [event_of("move", resource.group, node) for node in others[:1]],
        [event_of("offline", name), online],
    )
    end = next((calls for calls in endings if calls and method_of(calls[0]) in operations), [])

    def write(number: int, key: str = root) -> AnyEvent:
        value = number if own_value is None else own_value
        return event_of("set_value", owner, key, f"v{number}", value)

    def program(*calls: AnyEvent, resources: Sequence[Resource] = ()) -> Iterator[Program]:
        """Yield nothing if the system lacks a call. It may lack `wait`."""
        calls = (*(call for call in calls if call != wait or "wait" in operations),)
        cluster = replace(start.cluster, resources=(*resources,)) if resources else start.cluster
        if all((method_of(call) or type(call).__name__) in operations for call in calls):
            yield Program(replace(start, cluster=cluster), calls)

    # The capture of the root's deletion may include the first write, or find no root at all.
    delete_key = partial(event_of, "delete_key", owner)
    for changes in ([write(1), wait, write(2)], [wait, write(1)]):
        yield from program(online, delete_key(root), *changes, wait, *end)

    # A capture that finds no root must leave the last copy.
    yield from program(online, delete_key(root), wait, *end)

    # Nothing that was captured, or was pending, may outlive its checkpoint.
    subkeys = [f"{root}\\Key{number}" for number in (1, 2)]
    entries = [write(1), write(2), *(write(3, key) for key in subkeys)]
    delete_value = partial(event_of, "delete_value", owner, root)
    deletions = [delete_value("v1"), delete_key(subkeys[0]), wait]
    deletions += [delete_value("v2"), delete_key(subkeys[1])]
    history = [online, *entries, write(4), wait, *deletions]
    history += [event_of("remove_checkpoint", name, root), *entries, delete_value("v4")]
    # The first copy may be wrong until the next capture, or only from then on.
    for changes in ([], [write(5), wait]):
        yield from program(*history, event_of("add_checkpoint", name, root), *changes, *end)

    # No request is sent while the quorum is full, so only a crash restores the copy.
    crash = endings[0] if "crash" in operations else []
    yield from program(online, QuorumChange("full"), write(1), wait, *crash, QuorumChange("online"))

    # Stored copies are often files that are named after the root, and after the resource.
    roots = [f"{root}2\\{path}" for path in ("c\\b", *(f"a{joiner}b" for joiner in JOINERS))]
    roots = [key for key in roots if not is_excluded(exclusions, key)]
    roots = roots[: MAX_ROOTS - 1 if "large-trees" in exclusions else None]
    writes = [write(number, key) for number, key in enumerate(roots, 1)]
    if any_cluster:
        checkpoints = (*map(RegistryCheckpoint, roots),)
        resources = [Resource(name, resource.group, registry_checkpoints=checkpoints)]
        yield from program(online, *writes, wait, *end, resources=resources)
    else:
        additions = (event_of("add_checkpoint", name, key) for key in roots)
        yield from program(*writes, *additions, online, wait, *end)

    # Each resource runs alone, so each must get back what it left under the shared root.
    names = [f"R{joiner}1" for joiner in JOINERS[:_MAX_SHARING]]
    sharing = (RegistryCheckpoint(root),)
    resources = [Resource(own, resource.group, registry_checkpoints=sharing) for own in names]
    turns = [(event_of("online", own), event_of("offline", own)) for own in names]
    first = ((up, write(number), wait, down) for number, (up, down) in enumerate(turns, 1))
    if any_cluster and "punctuation-in-names" not in exclusions:
        yield from program(*chain(*first, *turns), resources=resources)
