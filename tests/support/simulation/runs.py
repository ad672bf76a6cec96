"""Draw a run of the simulated cluster, and write its log in each view."""
# ruff: noqa: D102, D107

import json
from copy import deepcopy
from dataclasses import dataclass
from itertools import count
from random import Random

from tests.support.simulation.cluster import BOX, FAULTS, Cluster
from tests.support.simulation.operations import Operator
from tests.support.simulation.truth import shows_fault

KEY, SUBKEY, OTHER = "Software\\Acme", "Software\\Acme\\Sub", "Software\\Other"

_A, _DISK = ("G", [KEY], [], True), ("G", [], [], False)
LAYOUTS = {
    "one key": {"A": _A},
    "two roots": {"A": ("G", [KEY, OTHER], [], True)},
    "container": {"A": ("G", [KEY, BOX], [], True)},
    "providers": {
        "Disk": _DISK,
        "Address": _DISK,
        "Name": ("G", [OTHER], ["Disk"], False),
        "A": ("G", [KEY], ["Disk", "Name"], True),
    },
    "dependent": {
        "Disk": _DISK,
        "A": ("G", [KEY], ["Disk"], True),
        "D": ("G", [OTHER], ["Disk", "A"], True),
    },
    "two groups": {"A": _A, "B": ("H", [OTHER], [], True)},
    "shared key": {"A": _A, "B": ("H", [KEY], [], True)},
    "nested keys": {"A": _A, "B": ("H", [SUBKEY], [], True)},
}
"""For each resource: its group, its roots, its providers, and whether it keeps a log."""

VIEWS = {
    "application": (),
    "requests": ("requests",),
    "polls": ("periodic polls",),
    "requests and waiting": ("requests", "waiting polls"),
    "requests and polls": ("requests", "periodic polls"),
    "operator": ("requests", "waiting polls", "periodic polls", "failures"),
}
"""The lines that a log has besides the application's, and those that the manual always asks for.

The operator's view lacks `Started` and `Stopped`, so it does not show every fault that the rest do.
"""

COMMON = ("move", "move", "restart", "kill", "crash")
FAILURES = ("fail", "fail_other", "failed_start", "failed_stop", "refused_request")
RARE = ("blocked_restore", "full_quorum", "back_up_and_restore")

_SHORT, _LONG = (0.1, 2), (200, 420)


@dataclass
class Settings:
    """The cluster of one run, and how it is used. A pair of numbers is a range of seconds."""

    layout: dict
    nodes: list
    fault: str | None
    actions: tuple
    skew: float
    capture_delay: float
    threads: int
    has_unique_values: bool
    is_generic: bool
    requests_block: bool
    poll_period: float
    polled_parts: tuple
    long_start: tuple = _SHORT  # before `Started`
    long_wait: tuple = _SHORT  # after `Started`, and before and after `Stopped`
    long_detection: tuple = (5, 20)

    @classmethod
    def draw(cls, rng, fault):
        slow = [{"long_start": _LONG}, {"long_wait": _LONG}, {"long_detection": (70, 300)}]
        return cls(
            layout=LAYOUTS[rng.choice([*LAYOUTS])],
            nodes=["N1", "N2", "N3"][: rng.choice([2, 2, 3])],
            fault=fault,
            actions=COMMON + rng.choice([(), FAILURES, FAILURES, (*FAILURES, *RARE * 2)]),
            skew=rng.choice([0, 0.5, 2]),
            capture_delay=rng.choice([5, 60]),
            threads=rng.choice([1, 1, 2]),
            has_unique_values=rng.random() < 0.7,
            is_generic=rng.random() < 0.5,
            requests_block=rng.random() < 0.5,
            poll_period=rng.choice([15, 30, 60]),
            polled_parts=rng.choice(
                [("states",), ("states", "owners"), ("states", "owners"), ("groups", "owners")]
            ),
            **rng.choice([{}] * 6 + slow),
        )

    @property
    def pending_timeout(self):
        """A time that no start, stop or detection of a crash exceeds."""
        is_slow = _LONG in {self.long_start, self.long_wait} or self.long_detection[0] > 60
        return 900 if is_slow else 180

    def states_timeout(self, view):
        """Return whether the header needs `pending_timeout`, because no poll shows the delay."""
        is_unseen = self.long_detection[0] > 60 or (self.is_generic and self.long_start == _LONG)
        return self.pending_timeout > 180 and (is_unseen or "periodic polls" not in VIEWS[view])


class Run:
    """One run, which has ended."""

    def __init__(self, seed, fault=None):
        rng = Random(seed)  # noqa: S311 - repeatable
        self.settings = Settings.draw(rng, fault)
        self.cluster = Cluster(self.settings, rng)
        self.operator, self._header = Operator(self.cluster), self._first_header()
        self.cluster.run(self.operator.script())
        self.shows_fault = shows_fault(self.cluster, self.operator)

    def _first_header(self):
        settings, data = self.settings, deepcopy(self.cluster.data)
        resources = [
            {
                "name": name,
                "group": group,
                "dependencies": providers,
                "registry_checkpoints": [{"key": root} for root in roots if root != BOX],
                "crypto_checkpoints": [root for root in roots if root == BOX],
            }
            for name, (group, roots, providers, _) in settings.layout.items()
        ]
        groups = [{"name": g.name, "owner": g.owner} for g in self.cluster.groups.values()]
        cluster = {"nodes": settings.nodes, "groups": groups, "resources": resources}
        return {
            "format": "clusckpt-trace/1",
            "cluster": {"format": "clusckpt-cluster/1", **cluster},
            "containers": {n: {BOX: data[n].pop(BOX)["X"]} for n in data if BOX in data[n]},
            "registry": data,
            "skew": settings.skew or None,
            "capture_delay": None if settings.capture_delay == 60 else settings.capture_delay,
        }

    def text(self, view):
        """Return the trace of one view."""
        settings, sources = self.settings, {*self.settings.nodes, "always", *VIEWS[view]}
        stated = (
            {"pending_timeout": settings.pending_timeout} if settings.states_timeout(view) else {}
        )
        lines = [line for source, line in self.cluster.lines if source in sources]
        if view == "operator":
            lines = [_as_read(line) for line in lines if line["call"] != "Stopped"]
        return "".join(f"{json.dumps(line)}\n" for line in (self._header | stated, *lines))


def _as_read(line):
    if line["call"] != "Started":
        return line
    return {
        "at": line["at"],
        "call": "Observe",
        "clock": line["node"],
        "observed": line["observed"],
    }


def faulty_run(seed):
    """Return a run whose log shows a fault. Consecutive seeds have different faults."""
    runs = (Run(f"{seed}/{attempt}", FAULTS[seed % len(FAULTS)]) for attempt in count())
    return next(run for run in runs if run.shows_fault)
