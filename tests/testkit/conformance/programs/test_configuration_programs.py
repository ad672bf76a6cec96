"""The fixed programs and the walks that change the configuration find bugs, and only bugs."""

from functools import partial
from random import Random

import pytest

from clusckpt import ReferenceCluster
from clusckpt.oracle.common import tolerant_rulebook
from clusckpt.stateful.starts import DEFAULT_CLUSTER, first_registry
from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.generators.configuration_programs import configuration_programs
from clusckpt.testkit.conformance.generators.walk import random_walk
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import method_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from tests.support.stateful import full_replicator
from tests.support.stateful.full_replicator import BUGS, VARIANTS, FullReplicator, ShowsOnlyData

START = ResetParams(DEFAULT_CLUSTER, first_registry(DEFAULT_CLUSTER))


def fixed_runs(factory, reading=WINDOWS_OBSERVED):
    system = ObjectSystem(factory)
    capabilities = system.initialize()
    for program in configuration_programs(START, system.operations):
        yield execute(system, capabilities, program, [tolerant_rulebook(reading)])


def walks(factory, seed, count):
    system = ObjectSystem(factory)
    capabilities = system.initialize()
    walk = partial(random_walk, operations=system.operations, random=Random(seed))  # noqa: S311
    rules = [tolerant_rulebook(WINDOWS_OBSERVED)]
    return (
        execute(system, capabilities, Program(START, ()), rules, more=walk) for _ in range(count)
    )


class RemovesEveryCopy(ShowsOnlyData):
    """The other checkpoints lose their stored copies."""

    def _remove(self, resource, kind, given):
        super()._remove(resource, kind, given)
        self.database[resource].copies.clear()


class KeepsACheckpointWithoutACopy(FullReplicator):
    """A removal gives up if it finds no stored copy."""

    def _remove(self, resource, kind, given):
        if (kind, given.upper()) in self.database[resource].copies:
            super()._remove(resource, kind, given)


class RestoresNoLists(ShowsOnlyData):
    """A restore brings back only the copies of the checkpoints that are still listed."""

    def _read_backup(self):
        database = super()._read_backup()
        for name in database.keys() & self.database.keys():
            entry = database[name]
            entry.listed = self.database[name].listed
            entry.copies = {key: copy for key, copy in entry.copies.items() if key in entry.listed}
        return database


@pytest.mark.long(
    keep=[
        "RemovesEveryCopy",
        "ListShowsOnlyStoredCopies",
        "KeepsACheckpointWithoutACopy",
        "ContainersShareOneFile",
    ]
)
@pytest.mark.parametrize(
    "bug", [*BUGS, RemovesEveryCopy, KeepsACheckpointWithoutACopy, RestoresNoLists]
)
def test_the_fixed_programs_find_the_bug(bug):
    assert any(run.violation for run in fixed_runs(bug))


@pytest.mark.long(
    keep=["ContainersShareOneFile", "ExistingContainerIsKept", "RemovedContainerIsRestored"]
)
@pytest.mark.parametrize("bug", [bug for bug in BUGS if "List" not in bug.__name__])
def test_the_fixed_programs_find_the_bug_in_a_class_that_shows_only_data(bug):
    assert any(run.violation for run in fixed_runs(type("Hidden", (bug, ShowsOnlyData), {})))


@pytest.mark.long(keep=["windows-observed"])
@pytest.mark.parametrize("reading", READINGS.values(), ids=READINGS)
def test_the_reference_makes_every_call_and_passes(reading):
    runs = [*fixed_runs(partial(ReferenceCluster, reading=reading), reading)]

    assert [run.judgement.kind for run in runs] == ["conforms"] * 13
    if reading is WINDOWS_OBSERVED:
        assert all(len(run.trace.lines) == len(run.program.events) for run in runs)


@pytest.mark.long
@pytest.mark.parametrize("kind", [ReferenceCluster, FullReplicator, *VARIANTS])
def test_a_valid_class_passes_the_programs_and_the_walks(kind):
    random_runs = [*walks(kind, seed=0, count=10)]
    called = {method_of(line.event) for run in random_runs for line in run.trace.lines}

    assert {run.judgement.kind for run in (*fixed_runs(kind), *random_runs)} == {"conforms"}
    assert called >= {"back_up", "restore_backup", "delete_resource", "add_crypto_checkpoint"}


@pytest.mark.long(keep=["ExistingContainerIsKept-2"])
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize(
    "bug",
    [
        full_replicator.DeletionClearsTheGroup,
        full_replicator.BackupOmitsCopies,
        full_replicator.ExistingContainerIsKept,
    ],
)
def test_the_walks_alone_find_a_bug_in_each_feature(bug, seed):
    assert any(run.violation for run in walks(bug, seed, count=60))
