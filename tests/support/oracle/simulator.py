"""A cluster simulator that writes seeded traces. `simulated_campaign` checks the oracle with them.

The simulator follows the reading `windows-observed` and does not use the reference model.
`Simulator` picks the events and tracks states and owners. It sends each event to two stores:

- `Registries` has the values of one run, with random capture times and at most one bug.
- `Bounds` has, for each value, a superset of what an ordinary cluster can have after the same
  lines, whatever the timing of its captures and the order of its restores.

A bug is *visible* if a line shows a value outside the bounds. Every key exists on every node.
"""

import json
import random
from dataclasses import dataclass

from tests.support.oracle.simulator_stores import (
    BUGS,
    FAILED,
    OFFLINE,
    ONLINE,
    STARTING,
    STOPPING,
    VALUE_NAMES,
    Bounds,
    Registries,
    under,
)

STYLES = ("full", "internal", "sparse", "partial", "missing", "skew")
"""Logging styles.

- `full` observes states, owners and registries after every line. The cluster may be slow.
- `internal` also logs internal steps, such as DllOnline.
- `sparse` leaves out most statuses and states. The cluster is prompt.
- `partial` is sparse, but the cluster may be slow. States are shown while a resource is pending.
- `missing` and `skew` are sparse and have that header field, but are complete and in order.
"""


IO_PENDING = 997
RESTORE_FAILED = 1024
ORDINARY_DELAY = 60


@dataclass
class Run:
    """A simulated trace and what is known about it."""

    seed: int
    style: str
    bug: str | None
    visible: bool
    header: dict
    lines: list
    states: list
    """The states of all resources after each line, as an ordinary cluster has them."""

    def text(self):
        """Return the trace in the format `clusckpt-trace/1`."""
        return "".join(json.dumps(line) + "\n" for line in (self.header, *self.lines))


class Simulator:
    """Picks random events, applies them to both stores, and logs them."""

    def __init__(self, seed, style, bug):
        """Create a random cluster."""
        self.rng = rng = random.Random(seed)  # noqa: S311 - test data, not a secret
        self.seed, self.style, self.bug = seed, style, bug
        self.full = style in ("full", "internal")
        self.nodes = [f"N{number}" for number in range(1, rng.choice((2, 2, 3, 4)) + 1)]
        self.up = list(self.nodes)
        self.owners = {f"G{i}": rng.choice(self.nodes) for i in range(rng.choice((1, 1, 2, 3)))}
        self.groups, self.providers, self.keys = {}, {}, []
        roots = self.create_resources()
        self.states = dict.fromkeys(self.groups, OFFLINE)
        self.persistent, self.opened = set(), set()
        self.last_value = 0
        self.cells = [(key, name) for key in self.keys for name in VALUE_NAMES]
        registry = {
            node: {cell: self.new_value() if rng.random() < 0.6 else None for cell in self.cells}
            for node in self.nodes
        }
        sets = {
            node: {cell: frozenset({value}) for cell, value in cells.items()}
            for node, cells in registry.items()
        }
        self.real = Registries(registry, roots, self.node_of, rng, bug)
        self.bounds = Bounds(sets, roots, self.node_of)
        self.header = self.create_header(roots)
        self.timed = style == "skew" or bug == "captures after the bound" or rng.random() < 0.4
        if self.timed and rng.random() < 0.6:
            self.header["capture_delay"] = rng.choice((2, 10, 300))
        self.delay = self.header.get("capture_delay", ORDINARY_DELAY)
        self.clock = rng.choice((None, "N1"))
        self.now, self.lines, self.history, self.logged = 0, [], [], []
        self.visible = False

    def create_resources(self):
        """Create the resources and keys, and return the roots of each resource."""
        rng, roots = self.rng, {}
        sharing = rng.choice((0, 0, 0.4))
        for group in self.owners:
            for _ in range(rng.randint(1, 4 if len(self.owners) == 1 else 2)):
                resource = f"R{len(self.groups)}"
                self.providers[resource] = [r for r in self.members(group) if rng.random() < 0.4]
                self.groups[resource] = group
                roots[resource] = []
                for _ in range(rng.choice((1, 1, 1, 2))):
                    if self.keys and rng.random() < sharing:
                        root = rng.choice(self.keys)
                    else:
                        root = f"Software\\K{len(self.keys) // 2}"
                        self.keys += [root, root + "\\Sub"]
                    if root not in roots[resource]:
                        roots[resource].append(root)
        return roots

    def create_header(self, roots):
        """Return the first line of the trace."""
        resources = [
            {
                "name": resource,
                "group": group,
                "dependencies": self.providers[resource],
                "registry_checkpoints": [{"key": root} for root in roots[resource]],
            }
            for resource, group in self.groups.items()
        ]
        registry = {node: {key: {} for key in self.keys} for node in self.nodes}
        for node, cells in self.real.registry.items():
            for (key, name), value in cells.items():
                if value is not None:
                    registry[node][key][name] = value
        header = {
            "format": "clusckpt-trace/1",
            "title": f"seed {self.seed}, {self.style}, {self.bug or 'legal'}",
            "cluster": {
                "format": "clusckpt-cluster/1",
                "nodes": self.nodes,
                "groups": [{"name": name, "owner": node} for name, node in self.owners.items()],
                "resources": resources,
            },
            "registry": registry,
        }
        if self.style == "missing":
            kinds = ("registry", "lifecycle", "ownership", "hindrances")
            header["missing"] = self.rng.sample(kinds, self.rng.choice((1, 1, 2)))
        if self.style == "skew":
            header["skew"] = self.rng.choice((0.5, 1, 3))
        return header

    def new_value(self):
        """Return a value that no cell has had."""
        self.last_value += 1
        return self.last_value

    def node_of(self, resource):
        """Return the owner of a resource."""
        return self.owners[self.groups[resource]]

    def members(self, *groups):
        """Return the resources of some groups, dependencies first."""
        return [resource for resource, group in self.groups.items() if group in groups]

    def needs(self, resource):
        """Return a resource and its direct and indirect dependencies."""
        return {resource}.union(*map(self.needs, self.providers[resource]))

    def wanted(self):
        """Return the resources that the cluster starts after a move or a failover."""
        return set().union(*map(self.needs, self.persistent))

    def in_state(self, *states):
        """Return the resources that are in one of some states."""
        return [resource for resource, state in self.states.items() if state in states]

    def other_nodes(self, node):
        """Return the other nodes that are up."""
        return [other for other in self.up if other != node]

    def is_slow(self):
        """Decide whether the next start or stop is shown as pending."""
        allowed = self.full or self.style == "partial"
        return allowed and not self.opened and self.rng.random() < 0.35

    # Logging

    def tick(self, seconds=None):
        """Let time pass before the next line, and run the captures that are due."""
        self.now += seconds or self.rng.choice((0.25, 0.25, 1, 1, 4, self.delay * 0.75))
        if self.bug:
            # Within the skew, another order of the lines could make the bug legal.
            self.now += self.header.get("skew", 0)
        due = self.now - self.delay if self.timed else -1
        self.bounds.run_pending_restores()
        self.real.run_captures(-1 if self.bug == "captures after the bound" else due)
        self.bounds.run_captures(due - 2 * self.header.get("skew", 0))

    def log(self, call, returned=None, *, show=(), **fields):
        """Append a line. `show` lists the observations that even a sparse log must have."""
        rng, line, observed = self.rng, {"call": call, **fields}, {}
        if returned is not None and (self.full or rng.random() < 0.5):
            line["returned"] = returned
        if self.timed:
            line["at"] = self.now
            clock = rng.choice(self.nodes) if self.style == "skew" else self.clock
            line |= {"clock": clock} if clock else {}
        if self.full or "states" in show or self.in_state(STARTING, STOPPING):
            observed["states"] = dict(self.states)
        elif rng.random() < 0.2:
            resource = rng.choice(list(self.states))
            observed["states"] = rng.choice((dict(self.states), {resource: self.states[resource]}))
        if self.full or "owners" in show or rng.random() < 0.15:
            observed["owners"] = dict(self.owners)
        if self.logged:
            observed["logged"], self.logged = self.logged, []
        self.bounds.run_pending_restores()
        if self.full or rng.random() < (0.8 if "registry" in show else 0.05):
            observed["registry"] = self.read_registries()
        self.lines.append(line | ({"observed": observed} if observed else {}))
        self.history.append(dict(self.states))

    def read_registries(self):
        """Return observed values, and compare them with the bounds."""
        nodes = self.up if self.full else sorted(set(self.owners.values()))
        registry = {node: {key: {} for key in self.keys} for node in nodes}
        for node in nodes:
            for cell, value in self.real.registry[node].items():
                registry[node][cell[0]][cell[1]] = value
                self.visible |= not self.bounds.observe(node, cell, value)
        return registry

    def look(self, *show):
        """Log a call that changes nothing."""
        resource = self.rng.choice(list(self.groups))
        code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
        self.log("ClusterResourceControl", show=show, resource=resource, code=code)

    # Starts and stops

    def start(self, resources, call, status, show=(), **fields):
        """Start resources, log the line that caused it, and finish any that are slow."""
        rng, order = self.rng, sorted(resources)
        slow = bool(order) and self.is_slow()
        hidden = bool(order) and not slow and self.bug == "slow start not shown"
        if status is not None and order and (slow or hidden or rng.random() < 0.5):
            status = IO_PENDING
        if status != 0:
            order = self.shuffled(order)
        count = rng.randrange(len(order)) if slow or hidden else len(order)
        prompt, late = order[:count], order[count:]
        blocked = self.failed_restores(order)
        self.real.start(prompt, blocked | self.unlogged_failures(prompt))
        for resource in late:
            self.real.begin_start(resource, defer=hidden or rng.random() < 0.6)
        if slow:
            self.bounds.states.update(dict.fromkeys(late, STARTING))
            self.states.update(dict.fromkeys(late, STARTING))
        self.bounds.start(prompt if slow else order, blocked)
        self.states.update(dict.fromkeys(prompt if slow else order, ONLINE))
        self.log(call, status, show=show if hidden else (*show, "registry"), **fields)
        if hidden:
            self.edit_and_wait(late[-1])
            self.real.start(late, blocked)
        elif slow:
            self.finish(late, ONLINE, "DllOnline")

    def shuffled(self, resources):
        """Return resources in a random order in which dependencies come first."""
        left, order = list(resources), []
        while left:
            order.append(self.rng.choice([r for r in left if self.needs(r) & set(left) == {r}]))
            left.remove(order[-1])
        return order

    def failed_restores(self, resources):
        """Log the restores that fail because of an open key, and return their checkpoints."""
        if self.bug == "unlogged failed restore":
            return set()
        blocked = self.blocked(resources)
        self.logged += [
            {"id": RESTORE_FAILED, "resource": resource, "about": root}
            for resource, root in sorted(blocked)
        ]
        return blocked

    def unlogged_failures(self, resources):
        """Return the checkpoints whose restore fails without an event."""
        if self.bug == "unlogged open key":
            return {entry for entry in self.real.checkpoints(*resources) if self.rng.random() < 0.3}
        return self.blocked(resources)

    def blocked(self, resources):
        """Return the checkpoints of some resources that contain an open key."""
        return {
            (resource, root)
            for resource, root in self.real.checkpoints(*resources)
            for node, key in self.opened
            if node == self.node_of(resource) and under(root, key)
        }

    def finish(self, resources, state, call):
        """Finish pending resources in order. Edits, delays or a crash may come first."""
        rng = self.rng
        for resource in resources:
            for _ in range(rng.choice((0, 1, 2))):
                self.edit(rng.choice((resource, None))) if rng.random() < 0.8 else self.wait()
            if rng.random() < 0.1 and len(self.up) > 1:
                self.crash(self.node_of(resource))
                if self.states[resources[-1]] not in (STARTING, STOPPING):
                    return
            self.tick()
            for store in (self.real, self.bounds):
                store.start([resource]) if state == ONLINE else store.stop(resource)
            self.states[resource] = state
            if self.style == "internal":
                self.log(call, resource=resource)
            else:
                self.look("states", "registry")

    def kill(self, resource, state):
        """Stop a resource without a save."""
        self.real.kill(resource)
        self.bounds.kill(resource)
        self.states[resource] = state

    def transfer(self, group, node):
        """Stop a group and change its owner. Return the resources to start."""
        for resource in reversed(self.members(group)):
            self.real.stop(resource)
            if self.states[resource] == ONLINE:
                self.bounds.stop(resource)
                self.states[resource] = OFFLINE
        self.owners[group] = node
        return self.wanted() & set(self.members(group))

    # Events

    def online(self, resource=None):
        """Bring a resource online."""
        resource = resource or self.rng.choice(self.in_state(OFFLINE, FAILED) or list(self.groups))
        self.tick()
        self.persistent.add(resource)
        stopped = self.needs(resource) & set(self.in_state(OFFLINE, FAILED))
        stopped = stopped if resource in stopped else ()
        self.start(stopped, "OnlineClusterResource", 0, resource=resource)

    def offline(self):
        """Take a resource and its dependents offline."""
        rng, call = self.rng, "OfflineClusterResource"
        resource = rng.choice(self.in_state(ONLINE, FAILED) or list(self.groups))
        self.tick()
        self.persistent.discard(resource)
        if self.states[resource] != ONLINE:
            status = "ERROR_RESOURCE_FAILED" if self.states[resource] == FAILED else 0
            self.log(call, status, resource=resource)
            return
        order = [r for r in reversed(self.in_state(ONLINE)) if resource in self.needs(r)]
        slow = self.is_slow()
        hidden = not slow and self.bug == "slow stop not shown"
        late = order[rng.randrange(len(order)) :] if slow or hidden else []
        for stopping in order:
            if stopping in late:
                self.real.begin_stop(stopping, defer=hidden or rng.random() < 0.5)
            else:
                self.real.stop(stopping)
            shown = slow and stopping in late
            self.bounds.begin_stop(stopping) if shown else self.bounds.stop(stopping)
            self.states[stopping] = STOPPING if shown else OFFLINE
        self.log(call, IO_PENDING if late else rng.choice((0, IO_PENDING)), resource=resource)
        if slow:
            self.finish(late, OFFLINE, "DllOffline")
        elif hidden:
            self.edit_and_wait(resource)
            for stopping in late:
                self.real.stop(stopping)
            self.online(resource)

    def move(self, group=None):
        """Move a group to another node."""
        group = group or self.rng.choice(list(self.owners))
        if len(self.up) == 1:
            self.join()
        source = self.owners[group]
        node = self.rng.choice(self.other_nodes(source))
        self.tick()
        if late := self.bug == "write logged late":
            cell, value = self.pick_cell(self.rng.choice(self.members(group))), self.new_value()
            self.real.write(source, cell, value, self.now)
        self.start(self.transfer(group, node), "MoveClusterGroup", 0, group=group, node=node)
        if late and source in self.up:
            self.tick(0.25)
            self.bounds.write(source, cell, value, self.now)
            self.log("RegSetValueEx", 0, node=source, key=cell[0], name=cell[1], value=value)

    def crash(self, node=None):
        """Crash a node, and fail its groups over."""
        if len(self.up) == 1:
            self.join()
        node = node or self.rng.choice([*self.owners.values(), self.rng.choice(self.up)])
        self.tick()
        self.up.remove(node)
        self.opened = {entry for entry in self.opened if entry[0] != node}
        groups = [group for group, owner in self.owners.items() if owner == node]
        for resource in self.members(*groups):
            self.kill(resource, FAILED if self.states[resource] == FAILED else OFFLINE)
        for group in groups:
            self.owners[group] = self.rng.choice(self.up)
        # The bounds follow one choice of owners, so a trace with a bug must show that choice.
        show = ("owners",) if self.bug and len(self.up) > 1 else ()
        self.start(self.wanted() & set(self.members(*groups)), "NodeCrash", None, show, node=node)

    def join(self):
        """Bring a node back up."""
        if down := [node for node in self.nodes if node not in self.up]:
            self.tick()
            self.up.append(self.rng.choice(down))
            self.log("NodeJoin", node=self.up[-1])

    def fail(self):
        """Fail a resource. It stays failed, or a restart or a failover is observed."""
        if not self.in_state(ONLINE):
            return
        rng, call = self.rng, "FailClusterResource"
        resource = rng.choice(self.in_state(ONLINE))
        self.tick()
        self.kill(resource, FAILED)
        if self.bug != "unlogged restart" and rng.random() < 0.4:
            self.recover(resource, call, resource=resource)
            return
        self.log(call, 0, resource=resource)
        if self.bug == "unlogged restart":
            self.real.start([resource], self.blocked([resource]))
            self.edit_and_wait(resource)
            self.move(self.groups[resource])
        elif rng.random() < 0.5:
            self.edit(resource)
            # The state is shown first, so that the recovery cannot precede the edit.
            self.tick()
            self.look("states", "owners")
            self.tick()
            code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
            self.recover(resource, "ClusterResourceControl", resource=resource, code=code)

    def recover(self, failed, call, **fields):
        """Restart a failed resource or fail its group over, and show the result on one line."""
        group, starting = self.groups[failed], ()
        targets = self.other_nodes(self.owners[group])
        internal = self.style == "internal" and call != "FailClusterResource"
        ready = all(self.states[provider] == ONLINE for provider in self.providers[failed])
        if ready and failed in self.wanted() and self.rng.random() < 0.6:
            starting = [failed]
            if internal:
                call, fields = "BringOnline", {"resource": failed}
        elif targets:
            starting = self.transfer(group, self.rng.choice(targets))
            if internal:
                call, fields = "FailoverClusterGroup", {"group": group, "node": self.owners[group]}
        self.start(starting, call, None, ("states", "owners"), **fields)

    def pick_cell(self, resource):
        """Return a cell, under a root of the resource if it has one."""
        cells = [
            cell for entry in self.real.checkpoints(resource) for cell in self.real.tree(entry)
        ]
        return self.rng.choice(cells or self.cells)

    def edit(self, resource=None):
        """Set or delete a value, usually on the owner of a resource."""
        rng = self.rng
        node = None if resource or rng.random() < 0.85 else rng.choice(self.up)
        resource = resource or rng.choice(list(self.groups))
        node, cell = node or self.node_of(resource), self.pick_cell(resource)
        self.tick()
        exists = self.real.registry[node][cell] is not None
        value = None if exists and rng.random() < 0.2 else self.new_value()
        self.real.write(node, cell, value, self.now)
        if self.bug == "unlogged write" and rng.random() < 0.3:
            return
        self.bounds.write(node, cell, value, self.now)
        if value is None:
            self.log("RegDeleteValue", 0, node=node, key=cell[0], name=cell[1])
        else:
            self.log("RegSetValueEx", 0, node=node, key=cell[0], name=cell[1], value=value)

    def wait(self):
        """Let the capture delay pass."""
        if self.timed and (self.bug == "captures after the bound" or self.rng.random() < 0.8):
            self.now += self.delay * self.rng.choice((1, 1.25, 20))
            return
        self.tick()
        self.real.run_captures(self.now)
        self.bounds.run_captures(self.now)
        self.log("CaptureDelayPasses")

    def edit_and_wait(self, resource):
        """Edit a root of a resource, and let the capture delay pass."""
        self.edit(resource)
        self.wait()

    def edit_and_leave(self):
        """Edit a root, and then crash or move, which shows whether the change was captured."""
        rng = self.rng
        resource = rng.choice(self.in_state(ONLINE) or list(self.groups))
        if self.bug == "unlogged failure":
            self.real.kill(resource)
        self.edit(resource)
        if rng.random() < 0.6:
            self.wait()
        if rng.random() < 0.3:
            self.edit(resource)
        if rng.random() < 0.6:
            self.crash(self.node_of(resource))
        else:
            self.move(self.groups[resource])

    def log_capture(self):
        """Log a capture as an internal step."""
        if self.style != "internal" or self.bug:
            return
        self.tick()
        if self.real.dirty:
            checkpoint = self.rng.choice(sorted(self.real.dirty))
            self.real.save(checkpoint)
            self.bounds.save(checkpoint)
            self.log("CaptureCheckpoint", resource=checkpoint[0], checkpoint=checkpoint[1])

    def change_checkpoints(self):
        """Remove a checkpoint, add one, or remove one and add it again."""
        rng = self.rng
        checkpoint = (rng.choice(list(self.groups)), rng.choice(self.keys))
        if self.real.stored and rng.random() < 0.7:
            checkpoint = rng.choice(list(self.real.stored))
        fields = {"resource": checkpoint[0], "input": checkpoint[1]}
        if checkpoint in self.real.stored:
            self.tick()
            self.real.remove(checkpoint)
            del self.bounds.stored[checkpoint]
            code = "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"
            self.log("ClusterResourceControl", 0, code=code, **fields)
            if rng.random() < 0.3:
                return
        self.tick()
        self.real.add(checkpoint)
        self.bounds.save(checkpoint)
        code = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
        self.log("ClusterResourceControl", 0, code=code, **fields)

    def open_or_close(self):
        """Open a key, or close an open one."""
        self.tick()
        if self.opened and self.rng.random() < 0.6:
            node, key = self.rng.choice(sorted(self.opened))
        else:
            node, key = self.rng.choice(self.up), self.rng.choice(self.keys)
        self.opened ^= {(node, key)}
        call = "RegOpenKeyEx" if (node, key) in self.opened else "RegCloseKey"
        self.log(call, 0, node=node, key=key)

    def run(self):
        """Simulate until the trace is long enough or shows its bug."""
        rng = self.rng
        weights = {
            self.edit: 5,
            self.edit_and_leave: 3,
            self.wait: 1,
            self.online: 2,
            self.offline: 2,
            self.move: 2,
            self.crash: 1,
            self.join: 1,
            self.fail: 2,
            self.log_capture: 2,
            self.change_checkpoints: 1,
            self.open_or_close: 5 if self.bug == "unlogged failed restore" else rng.choice((0, 2)),
        }
        for resource in reversed(self.groups):
            if self.states[resource] == OFFLINE and rng.random() < 0.85:
                self.online(resource)
        length = 50 if self.bug else rng.randint(8, 30)
        while len(self.lines) < length and not self.visible:
            rng.choices(list(weights), list(weights.values()))[0]()
        return Run(
            self.seed, self.style, self.bug, self.visible, self.header, self.lines, self.history
        )


def simulate(seed):
    """Return the run of a seed. Even seeds are legal, and odd seeds have a bug."""
    number, buggy = divmod(seed, 2)
    rounds, index = divmod(number, len(BUGS))
    style = STYLES[(index + rounds if buggy else number) % len(STYLES)]
    return Simulator(seed, style, BUGS[index] if buggy else None).run()
