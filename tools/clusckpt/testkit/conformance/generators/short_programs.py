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

_WAIT: Final = event_of("wait")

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
    programs = _ShortPrograms(start, hosts, operations, own_value)
    yield from programs.with_deleted_root()
    yield from programs.with_checkpoint_added_again()
    yield from programs.with_full_quorum()
    yield from programs.with_similar_roots(exclusions, any_cluster=any_cluster)
    if any_cluster and "punctuation-in-names" not in exclusions:
        yield from programs.with_similar_resources()


class _ShortPrograms:
    """Builds programs for the first root of a cluster. `_end` has the calls that restore it."""

    def __init__(
        self,
        start: ResetParams,
        hosts: Sequence[str],
        operations: Collection[str],
        own_value: WrittenValue | None,
    ) -> None:
        self._start = start
        self._operations = operations
        self._own_value = own_value
        resource = next(r for r in start.cluster.resources if r.registry_checkpoints)
        self._name = name = resource.name
        self._group = resource.group
        self._root = resource.registry_checkpoints[0].key
        self._owner = owner = initial_state(Program(start, ()).header).owner(name)
        self._online = event_of("online", name)
        others = [node for node in hosts if node != owner]
        self._crash = [event_of("crash", owner)] if others and "crash" in operations else []
        endings = (
            self._crash,
            [event_of("fail", name), self._online],
            [event_of("move", resource.group, node) for node in others[:1]],
            [event_of("offline", name), self._online],
        )
        possible = (calls for calls in endings if calls and method_of(calls[0]) in operations)
        self._end = next(possible, [])

    def _write(self, number: int, key: str | None = None) -> AnyEvent:
        value = number if self._own_value is None else self._own_value
        return event_of("set_value", self._owner, key or self._root, f"v{number}", value)

    def _program(self, *calls: AnyEvent, resources: Sequence[Resource] = ()) -> Iterator[Program]:
        """Yield nothing if the system lacks a call. It may lack `wait`."""
        start = self._start
        calls = (*(call for call in calls if call != _WAIT or "wait" in self._operations),)
        cluster = replace(start.cluster, resources=(*resources,)) if resources else start.cluster
        if all((method_of(call) or type(call).__name__) in self._operations for call in calls):
            yield Program(replace(start, cluster=cluster), calls)

    def with_deleted_root(self) -> Iterator[Program]:
        """The capture of a root's deletion may include the next write, or find no root at all.

        In the last program, a capture that finds no root must leave the last copy.
        """
        deletion = event_of("delete_key", self._owner, self._root)
        for changes in [self._write(1), _WAIT, self._write(2)], [_WAIT, self._write(1)], []:
            yield from self._program(self._online, deletion, *changes, _WAIT, *self._end)

    def with_checkpoint_added_again(self) -> Iterator[Program]:
        """Nothing that was captured, or was pending, may outlive its checkpoint."""
        root = self._root
        write = self._write
        delete_key = partial(event_of, "delete_key", self._owner)
        delete_value = partial(event_of, "delete_value", self._owner, root)
        subkeys = [f"{root}\\Key{number}" for number in (1, 2)]
        entries = [write(1), write(2), *(write(3, key) for key in subkeys)]
        history = [self._online, *entries, write(4), _WAIT]
        history += [delete_value("v1"), delete_key(subkeys[0]), _WAIT]
        history += [delete_value("v2"), delete_key(subkeys[1])]
        history += [event_of("remove_checkpoint", self._name, root), *entries, delete_value("v4")]
        history += [event_of("add_checkpoint", self._name, root)]
        # The first copy may be wrong until the next capture, or only from then on.
        for changes in [], [write(5), _WAIT]:
            yield from self._program(*history, *changes, *self._end)

    def with_full_quorum(self) -> Iterator[Program]:
        """No request is sent while the quorum is full, so only a crash restores the copy."""
        while_full = self._write(1), _WAIT, *self._crash
        return self._program(
            self._online, QuorumChange("full"), *while_full, QuorumChange("online")
        )

    def with_similar_roots(
        self, exclusions: Collection[Exclusion], *, any_cluster: bool
    ) -> Iterator[Program]:
        r"""A stored copy is often a file with the root's name, so `a\b` and `a_b` may share one."""
        paths = "c\\b", *(f"a{joiner}b" for joiner in JOINERS)
        roots = [f"{self._root}2\\{path}" for path in paths]
        roots = [key for key in roots if not is_excluded(exclusions, key)]
        roots = roots[: MAX_ROOTS - 1 if "large-trees" in exclusions else None]
        writes = [self._write(number, key) for number, key in enumerate(roots, 1)]
        if any_cluster:
            checkpoints = (*map(RegistryCheckpoint, roots),)
            resources = [Resource(self._name, self._group, registry_checkpoints=checkpoints)]
            return self._program(self._online, *writes, _WAIT, *self._end, resources=resources)
        additions = (event_of("add_checkpoint", self._name, key) for key in roots)
        return self._program(*writes, *additions, self._online, _WAIT, *self._end)

    def with_similar_resources(self) -> Iterator[Program]:
        """Resources such as `R/1` and `R_1` run in turn. Each must get back what it left."""
        names = [f"R{joiner}1" for joiner in JOINERS[:_MAX_SHARING]]
        sharing = (RegistryCheckpoint(self._root),)
        resources = [Resource(own, self._group, registry_checkpoints=sharing) for own in names]
        turns = [(event_of("online", own), event_of("offline", own)) for own in names]
        first = ((up, self._write(n), _WAIT, down) for n, (up, down) in enumerate(turns, 1))
        return self._program(*chain(*first, *turns), resources=resources)
