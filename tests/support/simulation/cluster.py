"""A concrete cluster in simulated time: the Cluster service, and the applications that it runs.

It knows nothing of the guards, and imports nothing from clusckpt. Each activity is a generator that
yields the seconds until its next step. The cluster is correct unless it has one of the `FAULTS`.
"""
# ruff: noqa: D101, D102, D107

import heapq
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import count
from math import inf

BOX = "1\\Provider\\Box"
"""A key container. It is stored like a key with one value, but only a stop saves it."""

FAULTS = (
    "no restore",
    "late restore",
    "merging restore",
    "stale copy",
    "no save",
    "no capture",
    "slow capture",
    "torn capture",
    "offline change kept",
    "two nodes",
)

EVENTFUL_FAULTS = (*FAULTS, "second instance")

COPIES_NOTHING = "copies nothing"
"""The fault of a cluster without checkpoints. Its lines often do not show it."""


def is_under(key, root):
    return f"{key}\\".startswith(f"{root}\\")


@dataclass(eq=False)
class Group:
    name: str
    owner: str
    members: list = field(default_factory=list)  # providers first
    work: object = None  # the activity of the Cluster service for this group


@dataclass(eq=False)
class Resource:
    name: str
    group: Group
    roots: list
    providers: list  # indirect ones too
    has_log: bool
    state: str = "Offline"
    is_wanted: bool = False
    watch: object = None  # a token that lasts from the restore to the end of that run
    process: Process | None = None
    copies: dict = field(default_factory=dict)
    older_copies: dict = field(default_factory=dict)
    mishap: str | None = None  # what goes wrong at its next start or stop


@dataclass
class Write:
    key: str
    name: str
    value: object
    begin: float
    end: float | None = None


@dataclass(eq=False)
class Process:
    """One process of an application, with the true times of what it did."""

    resource: Resource
    node: str
    threads: list = field(default_factory=list)
    started: float | None = None
    stopped: float | None = None
    ended: float | None = None
    is_asked_to_stop: bool = False
    is_saved: bool = False  # it stopped in order, so the cluster had to save its keys
    writes: list = field(default_factory=list)
    versions: list = field(default_factory=list)  # its keys at the start, and after each write

    def __post_init__(self):
        self.group = self.resource.group  # The resource can be recreated in another one.


@dataclass
class Poll:
    """What was true at a poll. It may have logged only some parts."""

    time: float
    source: str
    seen: dict
    processes: list  # those whose resource was Online


@dataclass
class Request:
    group: Group
    begin: float
    target: str | None
    end: float = inf
    status: int | None = None


@dataclass
class Accident:
    """A failure, a crash or a move that the operator's view has no line for."""

    time: float
    group: Group
    owner: str
    resources: list
    is_logged: bool = False  # only what follows it is not


class Cluster:
    """`settings` is a `runs.Settings`. `lines` has each logged line with the log that has it."""

    def __init__(self, settings, rng):
        self.settings, self.rng, self.now = settings, rng, 1000.0
        self._queue, self._alive, self.serial = [], set(), count(10)
        self.up, self.blocked, self.is_quorum_full = set(settings.nodes), set(), False
        self.offsets = {
            clock: rng.choice([0, 0.95, rng.random() * 0.95]) * settings.skew
            for clock in (*settings.nodes, "operator")
        }
        self.groups, self.resources = {}, {}
        for name, (group, roots, providers, has_log) in settings.layout.items():
            owner = settings.nodes[len(self.groups) % len(settings.nodes)]
            home = self.groups.setdefault(group, Group(group, owner))
            needed = [self.resources[provider] for provider in providers]
            self.resources[name] = Resource(name, home, roots, needed, has_log)
            home.members.append(self.resources[name])
        roots = sorted({root for resource in self.resources.values() for root in resource.roots})
        self.data = {
            node: {root: {"X": node if root == BOX else number} for root in roots}
            for number, node in enumerate(settings.nodes, 1)
        }
        if settings.has_same_defaults:
            first = self.data[settings.nodes[0]]
            defaults = {root: first[root] | ({} if root == BOX else {"Y": 1}) for root in roots}
            self.data = {node: deepcopy(defaults) for node in settings.nodes}
        for resource in self.resources.values():
            resource.copies = self.trees(resource, resource.group.owner)
        self.lines, self.processes, self.excuses = [], [], []
        self.polls, self.requests, self.accidents, self.ends = [], [], [], []
        self.replacements = []  # for each maintenance: a resource, the time, and its right copies

    # Time and logging

    def spawn(self, activity):
        self._alive.add(activity)
        heapq.heappush(self._queue, (self.now, next(self.serial), activity))
        return activity

    def cancel(self, *activities):
        self._alive.difference_update(activities)

    def is_running(self, activity):
        return activity in self._alive

    def run(self, main):
        """Run every activity until `main` ends. That can be in the middle of the others."""
        self.spawn(main)
        while self.is_running(main):
            self.now, _, activity = heapq.heappop(self._queue)
            if self.is_running(activity):
                if (seconds := next(activity, None)) is None:
                    self.cancel(activity)
                else:
                    heapq.heappush(self._queue, (self.now + seconds, next(self.serial), activity))

    def seconds(self, *ranges):
        return self.rng.uniform(*self.rng.choice(ranges))

    def log(self, source, call, **fields):
        """Log a line. `source` is a node, or a kind of line that has the operator's clock."""
        clock = fields.get("node") if call.startswith("Reg") else source
        at = round(self.now + self.offsets.get(clock, self.offsets["operator"]), 4)
        self.lines.append((source, {"at": at, "call": call, **deepcopy(fields)}))

    def log_step(self, call, subject, **fields):
        """Log an internal step of the Cluster service, with the clock of the group's owner."""
        is_group = isinstance(subject, Group)
        node = subject.owner if is_group else subject.group.owner
        line = {"at": round(self.now + self.offsets[node], 4), "call": call, "clock": node}
        line["group" if is_group else "resource"] = subject.name
        self.lines.append(("steps", line | fields))

    def note_accident(self, group, resources):
        running = [resource for resource in resources if resource.state != "Offline"]
        self.accidents.append(Accident(self.now, group, group.owner, running))

    def has_fault(self, fault, probability=1):
        return self.settings.fault == fault and self.rng.random() < probability

    # Captures and restores

    def tree(self, node, root):
        return {key: dict(values) for key, values in self.data[node].items() if is_under(key, root)}

    def trees(self, resource, node):
        return {root: self.tree(node, root) for root in resource.roots}

    @property
    def edited_states(self):
        """The states in which the operator changes the key of a resource that is not running."""
        return ("Offline", "Failed") if self.settings.is_eventful else ("Offline",)

    def notify(self, node, key):
        """Schedule a capture of each watched root that a change is in."""
        for resource in self.resources.values():
            for root in resource.roots if resource.group.owner == node and key != BOX else ():
                if not (is_under(key, root) or is_under(root, key)):
                    continue
                if resource.watch and not self.has_fault("no capture"):
                    self.spawn(self.capture_later(resource, root, resource.watch))
                elif resource.state in self.edited_states and self.has_fault("offline change kept"):
                    self.capture(resource, root)

    def capture_later(self, resource, root, watch):
        shares = [(3, 6)] if self.has_fault("slow capture") else [(0, 0.01), (0, 1), (0.97, 1)]
        yield self.seconds(*shares) * self.settings.capture_delay
        if resource.watch is watch:
            self.capture(resource, root)

    def capture(self, resource, root):
        if self.replacements and self.has_fault("no capture after maintenance"):
            return
        old, new = resource.copies[root], self.tree(resource.group.owner, root)
        if new != old and not self.is_quorum_full:
            if self.has_fault("torn capture", 0.5) and "X" in old[root]:
                new[root]["X"] = old[root]["X"]
            resource.older_copies[root], resource.copies[root] = old, new
            if resource.watch:
                self.log_step("CaptureCheckpoint", resource, checkpoint=root)

    def restore(self, resource, root):
        node, copy = resource.group.owner, resource.copies[root]
        if (node, root) in self.blocked:
            self.excuses.append(self.now)
            self.spawn(self.log_failed_restore(resource))
            return
        if self.replacements and self.has_fault("no restore after maintenance"):
            return
        if self.settings.fault == COPIES_NOTHING:  # No draw, so the run stays like a correct one.
            copy = self.tree(node, root)
        if self.has_fault("stale copy", 0.6):
            copy = resource.older_copies.get(root, copy)
        for key in self.tree(node, root):
            kept = self.data[node].pop(key) if self.has_fault("merging restore") else {}
            self.data[node][key] = kept | copy[key]
        if resource.watch is None:
            self.log_step("RestoreCheckpoint", resource, checkpoint=root)
        self.notify(node, root)

    def log_failed_restore(self, resource):
        """Someone reads the event log, during this run of the resource or just after its start."""
        yield self.seconds((0, 0.1), (0, 8))
        self.log(
            "always", "Observe", observed={"logged": [{"id": 1024, "resource": resource.name}]}
        )

    def restore_after_start(self, process):
        while process.started is None:
            yield 0.5
        for root in process.resource.roots:
            self.restore(process.resource, root)

    # Starts, stops and failures

    def begin_work(self, group, activity):
        self.cancel(group.work)
        group.work = self.spawn(activity)

    def start(self, resource):
        """Return whether the resource came online."""
        resource.state, fails = "OnlinePending", resource.mishap == "start fails"
        is_late = resource.has_log and self.has_fault("late restore", 0.6)
        yield self.seconds((0.01, 0.5))
        for root in resource.roots:
            if not (is_late or self.has_fault("no restore", 0.6)):
                self.restore(resource, root)
            yield self.seconds((0.005, 0.05))
        resource.watch = object()
        if fails or not resource.has_log:
            yield self.seconds((0.2, 8), (0.2, 8), (8, 40))
        else:
            process = resource.process = Process(resource, resource.group.owner)
            self.processes.append(process)
            process.threads.append(self.spawn(self.application(process)))
            process.threads += [self.spawn(self.restore_after_start(process))] if is_late else []
            # A generic application is online once it is launched, and a service once it is ready.
            if not self.settings.is_generic or self.dependents(resource):
                while process.started is None:
                    yield 0.2
                yield self.seconds((0, 3), (0, 3), self.settings.long_wait)
        resource.state = "Failed" if fails else "Online"
        if not fails:
            self.log_step("DllOnline", resource)
        else:
            resource.mishap = None
            self.note_accident(resource.group, [resource])
            # Its restore has overwritten a shared key. No checker could know that without a line.
            if self.rivals(resource):
                self.excuses.append(self.now)
                self.log("always", "Observe", observed={"states": {resource.name: "Failed"}})
        return not fails

    def stop(self, resource):
        resource.state, process = "OfflinePending", resource.process
        yield self.seconds((0.01, 0.5), (0.1, 2), (0.1, 2), self.settings.long_wait)
        if process:
            process.is_asked_to_stop = True
            while resource.mishap != "stop hangs" and process.ended is None:
                yield 0.1
        if process and resource.mishap == "stop hangs":
            yield 180
            resource.mishap = None
            # `Stopped` has promised a save, which will not come. The manual asks for this line.
            if resource.copies != self.trees(resource, process.node):
                self.log("always", "FailClusterResource", resource=resource.name, returned=0)
            self.end_run(resource, "Failed")
            yield self.seconds((1, 40))
        else:
            for root in resource.roots if not self.has_fault("no save") else ():
                self.capture(resource, root)
            if process:
                process.is_saved = True
            self.log_step("DllOffline", resource)
        self.end_run(resource, "Offline")

    def kill(self, process):
        if process and process.ended is None:
            process.ended = self.now
            self.cancel(*process.threads)

    def end_run(self, resource, state):
        self.kill(resource.process)
        resource.state, resource.watch, resource.process = state, None, None
        self.ends.append((resource.name, self.now))

    def dependents(self, resource):
        return [other for other in resource.group.members if resource in other.providers]

    def rivals(self, resource):
        """Return the other resources that share a key with one."""
        return [
            other
            for other in self.resources.values()
            if other is not resource
            if any(is_under(a, b) or is_under(b, a) for a in other.roots for b in resource.roots)
        ]

    def start_group(self, group, *, is_requested=False):
        for resource in group.members:
            is_due = resource.is_wanted and resource.state != "Online"
            if is_due and not is_requested:
                self.log_step("BringOnline", resource)
            if is_due and not (yield from self.start(resource)):
                yield from self.recover(resource)
                return

    def stop_all(self, resources, *, is_requested=True):
        for resource in reversed(resources):
            if resource.state == "Online":
                if not is_requested:
                    self.log_step("TakeOffline", resource)
                yield from self.stop(resource)

    def move(self, group, node):
        yield from self.stop_all(group.members, is_requested=False)
        yield self.seconds((0.05, 1))
        group.owner = node if node in self.up else group.owner
        self.log_step("FailoverClusterGroup", group, node=group.owner)
        for resource in group.members:
            resource.state = "Offline"
        yield self.seconds((0.01, 0.5))
        yield from self.start_group(group)

    def recover(self, resource, detection=0):
        """Notice a failure, terminate the resource, and restart it here or on another node."""
        yield detection
        group, process = resource.group, resource.process
        resource.state = (
            self.rng.choice(["Failed", "Failed", "OfflinePending"]) if process else "Failed"
        )
        resource.watch = None if resource.state == "Failed" else resource.watch
        if process:
            process.is_asked_to_stop = True
            while process.ended is None:  # A service that is still alive logs `Stopped`.
                yield 0.1
            yield self.seconds((0, 0.1), (0, 5))
        self.end_run(resource, "Failed")
        yield from self.stop_all(self.dependents(resource))
        yield self.seconds((0.5, 3), (3, 60))
        others = sorted(self.up - {group.owner})
        if others and self.rng.random() < 0.4:
            yield from self.move(group, self.rng.choice(others))
        else:
            yield from self.start_group(group)

    def crash(self, node):
        """Stop a node. Polls show its groups as they were, until the other nodes notice."""
        self.up.remove(node)
        for group in self.groups.values():
            if group.owner == node:
                self.note_accident(group, group.members)
                for resource in group.members:
                    self.end_run(resource, resource.state)
                self.begin_work(group, self.fail_over(group))

    def fail_over(self, group):
        yield self.seconds((5, 20), (5, 55), self.settings.long_detection)
        group.owner = self.rng.choice(sorted(self.up))
        self.log_step("FailoverClusterGroup", group, node=group.owner)
        for resource in group.members:
            resource.state = "Offline"
        yield self.seconds((0.05, 1))
        yield from self.start_group(group)

    # The application, which logs as docs/how-to/log-an-application.md says

    def application(self, process):
        node, name = process.node, process.resource.name
        yield self.seconds((0.05, 1), (1, 30), (1, 30), (30, 150), self.settings.long_start)
        process.started = self.now
        process.versions.append(self.trees(process.resource, node))
        self.log(node, "Started", node=node, resource=name, observed=self.read(process))
        process.threads += (self.spawn(self.writer(process)) for _ in range(self.settings.threads))
        while not process.is_asked_to_stop:
            yield 0.25
        process.stopped = self.now
        self.log(node, "Stopped", node=node, resource=name)
        yield self.seconds((0.05, 1), (1, 20), self.settings.long_wait)
        if self.rng.random() < 0.3:
            yield from self.write(process)
        while process.resource.mishap == "stop hangs" or any(not w.end for w in process.writes):
            yield 0.5
        self.kill(process)

    def read(self, process):
        trees = self.trees(process.resource, process.node).values()
        keys = {key: values for tree in trees for key, values in tree.items()}
        box = {"containers": {process.node: {BOX: keys.pop(BOX)["X"]}}} if BOX in keys else {}
        return {"registry": {process.node: keys}, "whole_tree": True, **box}

    def writer(self, process):
        for _ in range(self.rng.randint(1, self.settings.max_writes)):
            yield self.seconds((0, 0.5), (0, 10), (10, 150))
            for _ in range(self.rng.randint(1, self.settings.max_writes)):
                if not process.is_asked_to_stop:
                    yield from self.write(process)
            if not process.is_asked_to_stop and self.rng.random() < 0.15:
                self.log(process.node, "Observe", clock=process.node, observed=self.read(process))

    def write(self, process):
        node, serial = process.node, next(self.serial)
        trees = self.trees(process.resource, node).values()
        key = self.rng.choice([key for tree in trees for key in tree])
        name = "X" if key == BOX else self.rng.choice("XXYZ")
        value = serial if self.settings.has_unique_values else self.rng.randrange(3)
        if self.settings.rewrites_defaults:
            name, value = name.replace("Z", "Y"), 1
        if key == BOX:
            value = f"keys {serial}"
            call, fields = "CryptGenKey", {"container": BOX, "keys": value}
        elif name != "X" and self.rng.random() < 0.3:
            value, call, fields = None, "RegDeleteValue", {"key": key, "name": name}
        else:
            call, fields = "RegSetValueEx", {"key": key, "name": name, "value": value}
        process.writes.append(write := Write(key, name, value, self.now))
        self.log(node, call, begin=serial, node=node, **fields)
        yield self.seconds((0.002, 0.03))
        old = self.data[node][key].pop(name, None)
        self.data[node][key] |= {} if value is None else {name: value}
        if old != value:
            self.notify(node, key)
        process.versions.append(self.trees(process.resource, node))
        yield self.seconds((0.001, 0.02))
        status = 2 if old is None and value is None else 0
        self.log(node, call, end=serial, node=node, **fields, returned=status)
        write.end = self.now
