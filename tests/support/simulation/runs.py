"""Draw a run of the simulated cluster, and write its log in each view."""
# ruff: noqa: D102, D107

import json
from copy import deepcopy
from dataclasses import dataclass
from itertools import count
from operator import itemgetter
from random import Random

from tests.support.simulation.cluster import BOX, EVENTFUL_FAULTS, FAULTS, Cluster
from tests.support.simulation.maintenance import MAINTENANCE_FAULTS, Maintainer
from tests.support.simulation.operations import IDLE, Operator
from tests.support.simulation.stray_writes import write_around_transitions
from tests.support.simulation.truth import lost_due_write, shows_fault, shows_fault_to_operator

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

UNSHARED_LAYOUTS = [name for name in LAYOUTS if name not in {"shared key", "nested keys"}]

SIBLING_LAYOUTS = {
    "sibling": {"Disk": _DISK, "Address": _DISK, "A": ("G", [KEY], ["Disk"], True)},
    "idle sibling": {"Disk": _DISK, IDLE: _DISK, "A": ("G", [KEY], ["Disk"], True)},
}

_REQUESTS = ("requests", "accidents")
VIEWS = {
    "application": (),
    "requests": _REQUESTS,
    "polls": ("periodic polls",),
    "requests and waiting": (*_REQUESTS, "polls after a request", "polls after an accident"),
    "requests and polls": (*_REQUESTS, "periodic polls"),
    "operator": ("requests", "polls after a request", "periodic polls", "operator's reads"),
    "operator who does not wait": ("requests", "periodic polls", "operator's reads"),
    "vendor": (*_REQUESTS, "steps", "operator's reads"),
}
"""The lines that a log has besides the application's, and those that the manual always asks for.

The last three lack `Started` and `Stopped`. An operator knows of an accident only from the next
poll. A vendor logs the internal steps of the service, but only for runs without failed requests.
"""

OPERATOR_VIEWS = ("operator", "operator who does not wait")
APPLICATION_VIEWS = [view for view in VIEWS if view not in {*OPERATOR_VIEWS, "vendor"}]

COMMON = ("move", "move", "restart", "kill", "crash")
FAILURES = ("fail", "fail_other", "failed_start", "failed_stop", "refused_request")
RARE = ("blocked_restore", "full_quorum", "back_up_and_restore")
EVENTFUL = ("unlogged_move", "fail_back", "stay_failed", "fail_sibling")
OF_VENDOR = ("move", "move", "restart", "crash")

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
    is_eventful: bool = False
    has_same_defaults: bool = False
    rewrites_defaults: bool = False  # Each write sets a value to its default, or deletes it.
    max_writes: int = 3  # in a burst, and also the bursts of a thread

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

    def make_eventful(self, rng):
        """Add the actions that polls show only in part, and layouts in which they can happen."""
        self.is_eventful = True
        self.actions += rng.choice([(), EVENTFUL, EVENTFUL * 2])
        if rng.random() < 0.2:
            self.layout = rng.choice([*SIBLING_LAYOUTS.values()])
            self.polled_parts = rng.choice([self.polled_parts, ("groups", "owners")])

    def prepare_maintenance(self, rng):
        """Leave out what would excuse wrong data afterwards: shared keys and the `RARE` actions."""
        self.layout = LAYOUTS[rng.choice(UNSHARED_LAYOUTS)]
        self.actions = COMMON + rng.choice([(), FAILURES, EVENTFUL])
        # If an application rarely writes, a node that it has left still has the data of its copy.
        # A lost edit then looks like a checkpoint that was added on that node.
        self.threads = rng.choice([0, self.threads])

    def install_defaults(self, rng):
        """Give every node the same data, as an installer does, and change little of it."""
        self.has_same_defaults = True
        self.rewrites_defaults = rng.random() < 0.4
        self.threads, self.max_writes = rng.choice([0, 1, 1, 1]), 1
        in_place = ("restart", "kill")
        self.actions = rng.choice([("move",), in_place, COMMON, COMMON + FAILURES, COMMON + RARE])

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
    """One run, which has ended.

    Its `kind` is "plain", "eventful", "maintenance", "installed", "vendor" or "stray writes".
    """

    def __init__(self, seed, fault=None, kind="plain"):
        rng = Random(seed)  # noqa: S311 - repeatable
        self.settings = Settings.draw(rng, fault)
        if kind == "eventful":
            self.settings.make_eventful(rng)
        elif kind == "maintenance":
            self.settings.prepare_maintenance(rng)
        elif kind == "installed":
            self.settings.install_defaults(rng)
        elif kind == "vendor":
            self.settings.actions, self.settings.requests_block = OF_VENDOR, False
        elif kind == "stray writes":
            self.settings.has_unique_values = True
            self.settings.layout = LAYOUTS[rng.choice(UNSHARED_LAYOUTS)]
            self.settings.actions = rng.choice([("move", "restart"), COMMON, COMMON + FAILURES])
        self.cluster = Cluster(self.settings, rng)
        self.pending_writes = []
        if kind == "stray writes":
            self.cluster.spawn(write_around_transitions(self.cluster, self.pending_writes))
        self.operator = (Maintainer if kind == "maintenance" else Operator)(self.cluster)
        self._header = self._first_header()
        self.cluster.run(self.operator.script())
        self.shows_fault = shows_fault(self.cluster, self.operator)

    def shows_fault_in(self, view):
        """Return whether the lines of a view are known to show a fault."""
        if view in APPLICATION_VIEWS:
            return self.shows_fault
        return shows_fault_to_operator(self.cluster, self.operator, VIEWS[view])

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

    def _header_of_logger(self):
        """Return the header with only the data of the owners, which is all that a logger reads."""
        owners = {group["owner"] for group in self._header["cluster"]["groups"]}
        return self._header | {
            part: {node: data for node, data in self._header[part].items() if node in owners}
            for part in ("registry", "containers")
        }

    def text(self, view, alive_interval=None, *, lists_every_node=True):
        """Return the trace of one view. With an interval, the application also logs `Alive`."""
        header = self._header if lists_every_node else self._header_of_logger()
        settings, sources = self.settings, {*self.settings.nodes, "always", *VIEWS[view]}
        stated = (
            {"pending_timeout": settings.pending_timeout} if settings.states_timeout(view) else {}
        )
        lines = [line for source, line in self.cluster.lines if source in sources]
        if alive_interval and view in APPLICATION_VIEWS:
            lines = sorted([*lines, *self._beats(alive_interval)], key=itemgetter("at"))
        if view not in APPLICATION_VIEWS:
            lines = [self._for_operator(line) for line in lines if line["call"] != "Stopped"]
        return "".join(f"{json.dumps(line)}\n" for line in (header | stated, *lines))

    def _beats(self, interval):
        """Yield the `Alive` lines that the logger writes between `Started` and the end of a run."""
        for process in (own for own in self.cluster.processes if own.started):
            beat = {"call": "Alive", "node": process.node, "resource": process.resource.name}
            time = process.started + 0.001
            while time < (process.stopped or process.ended or self.cluster.now):
                at = round(time + self.cluster.offsets[process.node], 4)
                yield {"at": at, **beat, "next": interval}
                time += interval

    def _for_operator(self, line):
        """Turn a start into a read. Without `Stopped`, a failure lasts until the run has ended."""
        if line["call"] == "Started":
            read = {"call": "Observe", "clock": line["node"], "observed": line.get("observed")}
            return {"at": line["at"], **read}
        if line["call"] == "FailClusterResource":
            offset = self.cluster.offsets["operator"]
            ends = (time + offset for name, time in self.cluster.ends if name == line["resource"])
            done = next((end for end in ends if end > line["at"] - 0.001), line["at"])
            return line | {"done": round(max(done, line["at"]), 4)}
        return line


def faulty_run(seed, kind="plain", view="application"):
    """Return a run that shows a fault in a view. Consecutive seeds have different faults."""
    faults = EVENTFUL_FAULTS if kind == "eventful" else FAULTS
    if kind == "maintenance":
        faults = MAINTENANCE_FAULTS
    elif view not in APPLICATION_VIEWS:  # The others need the application's own lines.
        faults = [fault for fault in FAULTS if fault not in {"two nodes", "late restore"}]
    runs = (Run(f"{seed}/{attempt}", faults[seed % len(faults)], kind) for attempt in count())
    return next(run for run in runs if run.shows_fault_in(view))


LOSING_FAULTS = (
    "no restore",
    "late restore",
    "stale copy",
    "no save",
    "no capture",
    "slow capture",
)


def losing_run(seed, kind="plain"):
    """Return a run that has lost a write that was due, whether or not its lines show that."""
    fault = LOSING_FAULTS[seed % len(LOSING_FAULTS)]
    runs = (Run(f"{seed}/{attempt}", fault, kind) for attempt in count())
    return next(run for run in runs if lost_due_write(run.cluster))
