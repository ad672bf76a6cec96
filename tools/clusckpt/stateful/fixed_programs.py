"""How far a run of the machine is with the programs that Hypothesis does not draw."""

from dataclasses import dataclass
from typing import Final

from hypothesis import settings

from clusckpt.stateful.reduction import Case
from clusckpt.testkit.conformance.generators.histories import HistoryProgram
from clusckpt.testkit.hypothesis_internals import is_final_example
from clusckpt_spec.formats.cluster import Cluster

BEFORE_CATALOGUE: Final = 4
"""A bug that affects all data should show first, because a short example shrinks faster."""

BEFORE_HISTORIES: Final = 65
"""After so many examples, each program of small histories takes the place of one random walk."""

_BEFORE_EARLY_HISTORIES: Final = 10
_DEFAULT_EXAMPLES: Final = 100


@dataclass
class FixedPrograms:
    """The progress of one machine through its fixed programs.

    `histories` are the programs that have yet to run, and `failed` is one that has failed.
    """

    machine: str
    has_run_catalogue: bool = False
    histories: list[HistoryProgram] | None = None
    failed: Case | None = None

    @staticmethod
    def is_due(passed: int, cluster: Cluster) -> bool:
        """Return whether small histories replace the walk on a cluster, after `passed` examples.

        The small histories use one root. So in a run with at least the default number of examples,
        they begin earlier on clusters with one root, whose walks add the least.
        """
        has_one_root = sum(len(r.registry_checkpoints) for r in cluster.resources) <= 1
        is_early = has_one_root and settings().max_examples >= _DEFAULT_EXAMPLES
        return passed >= (_BEFORE_EARLY_HISTORIES if is_early else BEFORE_HISTORIES)

    def is_replay(self, swarm: bytes) -> bool:
        """Return whether the example that drew `swarm` may have failed in an earlier run."""
        database = settings().database
        is_saved = database is not None and swarm in database.fetch(self._key)
        return is_saved or is_final_example()  # `@reproduce_failure` runs no other

    def record(self, swarm: bytes, failed: Case | None) -> None:
        """Keep the calls that failed, if any, and mark their example for the next run.

        They are not drawn, so the example that Hypothesis saves would pass by itself.
        """
        self.failed = failed
        database = settings().database
        if database is None:
            return
        if failed is None:
            database.delete(self._key, swarm)
        else:
            database.save(self._key, swarm)

    @property
    def _key(self) -> bytes:
        return f"clusckpt catalogue {self.machine}".encode()
