"""Programs from the generators of `conform`, made and tried without the oracle, which is slow."""

from contextlib import suppress
from copy import copy
from functools import cache
from itertools import product
from random import Random

from clusckpt.testkit.conformance import Program
from clusckpt.testkit.conformance.generators.awkward_data import catalogue_programs
from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster, walk_start
from clusckpt.testkit.conformance.generators.histories import history_programs
from clusckpt.testkit.conformance.generators.walk import random_walk
from clusckpt.testkit.systems.methods import OPERATIONS, operations_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import TraceLine
from tests.support.stateful.failing_programs import faulty

ROOT = "Software\\App"
WALKS = 60
RESTORES = (events.OnlineClusterResource, events.MoveClusterGroup, events.NodeCrash)


class UncheckedRun:
    """A run in which every call succeeds and nothing is observed."""

    def __init__(self, random, operations=OPERATIONS):
        """Make the calls of one walk."""
        self.program, self.lines = Program(walk_start(random, None, None), ()), []
        for burst in random_walk(self, operations, random):
            self.lines += [TraceLine(0, event) for event in burst]


@cache
def generated_programs(replicator):
    """Return the awkward data, the small histories and some walks, with a replicator's calls."""
    capabilities = ObjectSystem(faulty(replicator, None)).initialize()
    operations, excluded = operations_of(capabilities), capabilities.excluded_inputs
    cluster = walk_cluster((("R1", "G1", (ROOT,)),), node_names(3), "N1", "x64")
    start = ResetParams(cluster, {"N1": {ROOT: {"v": 1}}})
    random = Random(0)  # noqa: S311 - seeded
    walks = [UncheckedRun(random, operations) for _ in range(WALKS)]
    return [
        *catalogue_programs(start, excluded),
        *(Program(run.program.start, tuple(line.event for line in run.lines)) for run in walks),
        *(entry.program for entry in history_programs(start, operations, excluded)),
    ]


def restored_keys(factory, program):
    """Return what each node has in the keys of a program, after each call that may restore."""
    system = ObjectSystem(factory)
    system.reset(program.start)
    keys = {key for tree in (program.start.registry or {}).values() for key in tree}
    found = []
    for event in program.events:
        # `conform` leaves out a call that is refused, too.
        with suppress(SystemFault):
            system.call(event)
        if hasattr(event, "key"):
            keys.add(event.key)
        if isinstance(event, RESTORES):
            places = product(program.start.cluster.nodes, keys)
            found.append({place: copy(system.target.read_key(*place)) for place in places})
    system.close()
    return found


@cache
def _correct_keys(replicator, number):
    return restored_keys(faulty(replicator, None), generated_programs(replicator)[number])


def revealing_programs(replicator, bug):
    """Yield the generated programs after which a bug leaves other keys than the correct class."""
    for number, program in enumerate(generated_programs(replicator)):
        if restored_keys(faulty(replicator, bug), program) != _correct_keys(replicator, number):
            yield program
