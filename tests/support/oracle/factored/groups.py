"""Random legal traces of one group with dependencies, failures, crashes and moves."""

from itertools import count

from msgspec.structs import replace

from clusckpt.oracle.common.candidates import sorted_outcomes
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.steps import internal_events
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, TraceLine

NODES = ("N1", "N2")


def root_of(name):
    """Return the key that a resource checkpoints."""
    return f"Software\\{name}"


def group_header(random, size):
    """Return a group in which each resource depends on up to two earlier ones."""
    names = [f"R{number}" for number in range(size)]
    resources = tuple(
        Resource(
            name,
            "G",
            dependencies=tuple(random.sample(names[:index], min(index, random.randrange(3)))),
            registry_checkpoints=(RegistryCheckpoint(root_of(name)),),
        )
        for index, name in enumerate(names)
    )
    cluster = Cluster(CLUSTER_FORMAT, NODES, (Group("G", "N1"),), resources)
    registry = {"N1": {root_of(name): {"v": 0} for name in names}}
    return Header(TRACE_FORMAT, cluster, registry=registry)


class GroupRun:
    """Runs the model and records a trace. `shows` is "all", "one" or "group"."""

    def __init__(self, random, rules, size, shows, patience=1.0):
        """`patience` is the probability that the service finishes its work before a line ends."""
        self.random, self.rules, self.shows, self.patience = random, rules, shows, patience
        self.header = group_header(random, size)
        self.names = [resource.name for resource in self.header.cluster.resources]
        self.state, self.lines, self.values = initial_state(self.header), [], count(1)

    @property
    def owner(self):
        """The node that owns the group."""
        return self.state.groups["G"].owner

    def _take(self, event):
        outcomes = sorted_outcomes(self.state, event, self.rules, slow_move=True)
        if not outcomes:
            return None
        outcome = self.random.choice(outcomes)
        self.state = outcome.state
        return outcome

    def _let_service_run(self):
        finishes = self.random.random() < self.patience
        for _ in range(10_000 if finishes else self.random.randrange(2 * len(self.names))):
            due = [*internal_events(self.state, self.rules)]
            due = [event for event in due if not (finishes and isinstance(event, _RARE))]
            if not due:
                return
            self._take(self.random.choice(due))

    def do(self, event, reads=()):
        """Add a line, which observes the values of some resources on the owner."""
        outcome = self._take(event)
        if outcome is None:
            return
        is_write = isinstance(event, events.RegSetValueEx)
        if not is_write or self.random.random() < 0.5:
            self._let_service_run()
        wanted = ObserveParams(
            states={"all": self.names, "one": self.names[-1:], "group": ()}[self.shows],
            groups=("G",) * (self.shows == "group"),
            owners=("G",),
            registry={self.owner: {root_of(name): ("v",) for name in reads}},
        )
        seen = (
            None if is_write else observation_of(StateView(self.state), wanted, self.rules.reading)
        )
        self.lines.append(TraceLine(len(self.lines) + 2, event, outcome.status.name, seen))

    def write(self, name):
        """Write a new number on the owner, and return it."""
        value = next(self.values)
        self.do(events.RegSetValueEx(self.owner, root_of(name), "v", value))
        return value

    def start(self):
        """Bring every resource online."""
        for name in self.names:
            self.do(events.OnlineClusterResource(name))

    def move(self, reads=()):
        """Move the group to the other node, which joins first if it is down."""
        (other,) = set(NODES) - {self.owner}
        self.do(events.NodeJoin(other))
        self.do(events.MoveClusterGroup("G", other), reads)

    def disturb(self):
        """Write, and then restart a resource, crash the owner or move the group."""
        pick = self.random.choice
        self.write(pick(self.names))
        kind, reads = self.random.randrange(5), self.random.sample(self.names, 2)
        if kind == 0:
            self.move(reads)
        elif kind == 1:
            self.do(events.NodeJoin(*set(NODES) - {self.owner}))
            self.do(events.NodeCrash(self.owner), reads)
        elif kind == 2:
            self.do(events.OfflineClusterResource(name := pick(self.names)), reads)
            self.do(events.OnlineClusterResource(name), reads)
        else:
            self.do(events.FailClusterResource(pick(self.names)), reads)

    def with_last_value(self, name, value):
        """Return the lines with another value in the last observation."""
        *earlier, last = self.lines
        registry = {self.owner: {root_of(name): {"v": value}}}
        return [*earlier, replace(last, observed=replace(last.observed, registry=registry))]


_RARE = events.DllTerminate | events.TakeSnapshot
