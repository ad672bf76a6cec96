"""What happens to a simulated cluster: an operator's requests, accidents, and polls."""
# ruff: noqa: D102, D107

from copy import deepcopy

from tests.support.simulation.cluster import BOX, Poll, Process, Request

IDLE = "Idle"
"""A resource of this name is never started, so its group is at most PartialOnline."""


class Operator:
    """Does one thing at a time. `edits` has the processes in which it changed a stopped key."""

    def __init__(self, cluster):
        self.cluster, self.rng, self.settings = cluster, cluster.rng, cluster.settings
        self.edits, self.survivors, self.done, self.backup = [], [], [], None
        self.second_instances, self.reads, self._online = [], [], []

    def script(self):
        cluster, rng = self.cluster, self.rng
        cluster.spawn(self.poll_periodically())
        for group in cluster.groups.values():
            yield from self.start(group.members)
        for actions in self.rounds():
            yield cluster.seconds((3, 10), (10, 90), (60, 200))
            resource = rng.choice([r for r in cluster.resources.values() if r.has_log])
            self.done.append(rng.choice(actions))
            yield from getattr(self, self.done[-1])(resource)
            if cluster.has_fault("second instance", 0.5) and not cluster.rivals(resource):
                yield from self.start_second_instance(resource)
        # The logs can end while the cluster is at work, unless an unlogged restore could be seen.
        if rng.random() < 0.5 and not cluster.rivals(resource):
            cluster.spawn(rng.choice([self.move, self.kill, self.crash])(resource))
        yield cluster.seconds((1, 20), (1, 90))

    def rounds(self):
        """Return the actions that each round chooses from."""
        return [self.settings.actions] * self.rng.randint(1, 4)

    # Polls

    def poll(self, source):
        cluster, parts = self.cluster, self.settings.polled_parts
        seen = {
            "states": {name: resource.state for name, resource in cluster.resources.items()},
            "owners": {name: group.owner for name, group in cluster.groups.items()},
            "groups": {name: group_state(group) for name, group in cluster.groups.items()},
        }
        cluster.log(source, "Observe", observed={part: seen[part] for part in parts})
        online = [
            r.process for r in cluster.resources.values() if r.state == "Online" and r.process
        ]
        cluster.polls.append(Poll(cluster.now, source, seen, online))
        if source == "periodic polls":
            for process in online:
                if any(process is earlier for earlier in self._online):
                    self.read_once(process)
            self._online = online

    def read_once(self, process):
        """Read the keys of an application at the second poll that shows it Online."""
        cluster = self.cluster
        is_read = any(earlier is process for earlier, _ in self.reads)
        if process.started and not process.ended and not is_read:
            self.reads.append((process, cluster.now))
            at = round(cluster.now + cluster.offsets[process.node], 4)
            line = {"at": at, "call": "Observe", "clock": process.node}
            cluster.lines.append(("operator's reads", line | {"observed": cluster.read(process)}))

    def poll_periodically(self):
        while True:
            yield self.settings.poll_period
            self.poll("periodic polls")

    def wait_for(self, *groups, source="polls after an accident"):
        """Poll until the work is over, and every application has logged its start."""
        cluster, pause = self.cluster, 0.3
        while True:
            yield pause
            pause = min(pause * 2.5, 30)
            self.poll(source)
            processes = [r.process for group in groups for r in group.members if r.process]
            is_busy = any(cluster.is_running(group.work) for group in groups)
            if not is_busy and all(process.started for process in processes):
                return

    # Requests

    def request(self, group, work, call, /, **fields):
        """Make a request, which returns at once, or when its work has succeeded or failed."""
        cluster, serial, status, result = self.cluster, next(self.cluster.serial), 997, {}
        cluster.log("requests", call, begin=serial, **fields)
        cluster.requests.append(record := Request(group, cluster.now, fields.get("node")))
        yield cluster.seconds((0.005, 0.05))
        cluster.begin_work(group, work)
        yield cluster.seconds((0.01, 0.05))
        while self.settings.requests_block and status == 997:
            if failed := {r.name: r.state for r in group.members if r.state == "Failed"}:
                status, result = 5038, {"observed": {"states": failed}}
            elif not cluster.is_running(work):
                status = 0
            else:
                yield 0.1
        cluster.log("requests", call, end=serial, **fields, returned=status, **result)
        record.end, record.status = cluster.now, status
        yield from self.wait_for(group, source="polls after a request")

    def start(self, resources):
        """Request each resource that no other one needs."""
        for last in (resource for resource in resources if not self.cluster.dependents(resource)):
            if last.name == IDLE:
                continue
            for resource in (*last.providers, last):
                resource.is_wanted = True
            work = self.cluster.start_group(last.group, is_requested=True)
            yield from self.request(last.group, work, "OnlineClusterResource", resource=last.name)

    def stop(self, resource):
        resources = [resource, *self.cluster.dependents(resource)]
        for stopping in resources:
            stopping.is_wanted = False
        work = self.cluster.stop_all(resources)
        yield from self.request(
            resource.group, work, "OfflineClusterResource", resource=resource.name
        )
        return resources

    def other_node(self, resource):
        return self.rng.choice(sorted(self.cluster.up - {resource.group.owner}) or [None])

    # The actions that `Settings` lists

    def move(self, resource):
        if node := self.other_node(resource):
            group, work = resource.group, self.cluster.move(resource.group, node)
            yield from self.request(group, work, "MoveClusterGroup", group=group.name, node=node)

    def restart(self, resource):
        """Stop an application or its whole group, perhaps change its key, and start it again."""
        cluster = self.cluster
        stopped = yield from self.stop(self.rng.choice([resource, resource.group.members[0]]))
        yield cluster.seconds((3, 60), (190, 260))
        # A write where a rival has died unlogged would look like that process, on a second node.
        rivals = [p for p in cluster.processes if p.resource in cluster.rivals(resource)]
        if self.rng.random() < 0.7 and all(p.stopped or not p.ended for p in rivals):
            self.edits.append(Process(resource, resource.group.owner))
            cluster.excuses += [cluster.now] if cluster.rivals(resource) else []
            yield from cluster.write(self.edits[-1])
            yield cluster.seconds((5, 20))
        yield from self.start(stopped)

    def refused_request(self, resource):
        """Access is denied, or the target is paused."""
        move = {"group": resource.group.name, "node": self.rng.choice(self.settings.nodes)}
        call, fields, status = self.rng.choice(
            [
                ("MoveClusterGroup", move, 70),
                ("OfflineClusterResource", {"resource": resource.name}, 5),
                ("OnlineClusterResource", {"resource": resource.name}, 5),
            ]
        )
        if self.settings.is_eventful:  # The group is locked, or the reply has not arrived.
            status = self.rng.choice([status, 5960, 1722, 0x80070005])
        self.cluster.log("requests", call, **fields, returned=status)
        yield 1

    def failed_start(self, resource):
        self.rng.choice(resource.group.members).mishap = "start fails"
        yield from self.rng.choice([self.move, self.restart])(resource)

    def failed_stop(self, resource):
        resource.mishap = "stop hangs"
        yield from self.rng.choice([self.move, self.restart])(resource)
        resource.mishap = None

    def last_write(self, resource):
        """Let an accident come during a write, or just before that write must be captured."""
        cluster, process = self.cluster, resource.process
        process.threads.append(cluster.spawn(cluster.write(process)))
        delay = self.settings.capture_delay
        yield cluster.seconds((0.001, 0.03), (0.9 * delay, 0.97 * delay), (0, 2 * delay))

    def kill(self, resource):
        cluster = self.cluster
        yield from self.last_write(resource)
        cluster.kill(resource.process)
        cluster.note_accident(resource.group, [resource])
        source = "accidents" if self.rng.random() < 0.4 else "steps"  # The service always knows.
        cluster.log(source, "Died", resource=resource.name)
        cluster.begin_work(
            resource.group, cluster.recover(resource, cluster.seconds((0, 5), (0, 55)))
        )
        yield from self.wait_for(resource.group)

    def fail(self, resource):
        """Fail a resource on purpose. The manual asks for this line if `Stopped` can follow."""
        cluster = self.cluster
        yield from self.last_write(resource)
        is_killed = self.rng.random() < 0.5
        cluster.kill(resource.process if is_killed else None)
        cluster.note_accident(resource.group, [resource])
        cluster.accidents[-1].is_logged = True
        source = "requests" if is_killed else "always"
        cluster.log(source, "FailClusterResource", resource=resource.name, returned=0)
        cluster.begin_work(resource.group, cluster.recover(resource, cluster.seconds((0, 0.5))))
        yield from self.wait_for(resource.group)

    def fail_other(self, resource):
        """A disk or an address fails by itself."""
        if others := [m for m in resource.group.members if m.is_wanted and not m.has_log]:
            other = self.rng.choice(others)
            self.cluster.note_accident(resource.group, [other])
            self.cluster.begin_work(resource.group, self.cluster.recover(other))
            yield from self.wait_for(resource.group)

    def crash(self, resource):
        cluster, node = self.cluster, resource.group.owner
        if self.other_node(resource):
            yield from self.last_write(resource)
            process, is_split = resource.process, cluster.has_fault("two nodes")
            cluster.crash(node)
            if is_split:
                cluster.spawn(self.survive(process))
            else:
                cluster.log("accidents", "NodeCrash", node=node)
            yield from self.wait_for(*cluster.groups.values())
            if not is_split:
                yield cluster.seconds((5, 100))
                cluster.up.add(node)
                cluster.log("accidents", "NodeJoin", node=node)

    def unlogged_move(self, resource, node=None):
        """Someone else moves the group."""
        cluster, group = self.cluster, resource.group
        if node := node or self.other_node(resource):
            cluster.note_accident(group, group.members)
            cluster.begin_work(group, cluster.move(group, node))
            yield from self.wait_for(group)

    def fail_back(self, resource):
        """The group returns to a node that has crashed and joined again."""
        node = resource.group.owner
        yield from self.crash(resource)
        yield self.cluster.seconds((5, 100))
        if node in self.cluster.up - {resource.group.owner}:
            yield from self.unlogged_move(resource, node)

    def stay_failed(self, resource):
        """An application dies. Its retries fail, until the operator starts it."""
        cluster, group = self.cluster, resource.group
        if cluster.rivals(resource):
            return
        yield from self.last_write(resource)
        cluster.note_accident(group, [resource])
        cluster.end_run(resource, "Failed")
        yield from cluster.stop_all(cluster.dependents(resource))
        yield self.settings.poll_period + cluster.seconds((5, 100))
        if self.rng.random() < 0.7:
            # The manual asks for this poll. Otherwise the change would be a sign of life.
            cluster.log("always", "Observe", observed={"states": {resource.name: "Failed"}})
            yield 2 * self.settings.skew + 1
            self.edits.append(Process(resource, group.owner))
            yield from cluster.write(self.edits[-1])
        if self.rng.random() < 0.5:
            yield cluster.seconds((5, 100))
            resource.mishap = "start fails"
            yield from cluster.start(resource)
            cluster.accidents.pop()  # A retry needs no line.
            resource.watch = None
        yield self.settings.poll_period + cluster.seconds((5, 100))
        yield from self.start([resource, *cluster.dependents(resource)])

    def fail_sibling(self, resource):
        """A resource that nothing depends on is failed for a while. The application runs on."""
        cluster, group = self.cluster, resource.group
        for other in group.members:
            if other.is_wanted and not (other.has_log or cluster.dependents(other)):
                cluster.note_accident(group, [other])
                cluster.end_run(other, "Failed")
                yield from self.last_write(resource)
                yield cluster.seconds((1, 200))
                cluster.begin_work(group, cluster.start_group(group))
                yield from self.wait_for(group)

    def start_second_instance(self, resource):
        """The fault "second instance": someone runs the application by hand, on another node."""
        cluster, first, node = self.cluster, resource.process, self.other_node(resource)
        if not (first and node):
            return
        yield self.settings.capture_delay + 2 * self.settings.skew + 160
        for tree in resource.copies.values():
            cluster.data[node] |= deepcopy(tree)
        second = Process(resource, node)
        cluster.log(node, "Started", node=node, resource=resource.name)
        for process in first, second, first, second:
            yield 2 * self.settings.skew + cluster.seconds((1, 50))
            yield from cluster.write(process)
        self.second_instances.append(second)

    def survive(self, process):
        """The fault "two nodes": a process that was taken for dead writes after the failover."""
        while not (process.resource.process and process.resource.process.started):
            yield 1
        yield 2 * self.settings.skew + 0.5
        self.survivors.append(Process(process.resource, process.node))
        yield from self.cluster.write(self.survivors[-1])

    def blocked_restore(self, resource):
        """Keep the key open on the node that the group moves to."""
        cluster, root = self.cluster, resource.roots[0]
        others = sorted(cluster.up - {resource.group.owner}) if root != BOX else []
        for call, change in (
            ("RegOpenKeyEx", cluster.blocked.add),
            ("RegCloseKey", cluster.blocked.remove),
        ):
            for node in others:
                cluster.log("always", call, node=node, key=root, returned=0)
                change((node, root))
            yield 10
            if call == "RegOpenKeyEx":
                yield from self.move(resource)
                yield 10

    def full_quorum(self, resource):
        """No capture succeeds while the quorum is full."""
        cluster = self.cluster
        cluster.is_quorum_full = True
        cluster.excuses.append(cluster.now)
        cluster.log("always", "QuorumChange", quorum="full")
        yield 5
        yield from self.last_write(resource)
        yield from self.move(resource)
        yield 5
        cluster.is_quorum_full = False
        cluster.excuses.append(cluster.now)
        cluster.log("always", "QuorumChange", quorum="online")

    def back_up_and_restore(self, resource):
        """Back up a stopped cluster, let it run, and return to the backup."""
        cluster, groups = self.cluster, [*self.cluster.groups.values()]
        for is_restore in False, True:
            for first in (r for r in cluster.resources.values() if r.is_wanted and not r.providers):
                yield from self.stop(first)
            yield 10
            if is_restore:
                cluster.excuses.append(cluster.now)
                yield from self.restore_database(resource.group.owner)
            else:
                self.backup = {r: deepcopy(r.copies) for r in cluster.resources.values()}
                cluster.log("always", "BackupClusterDatabase", path="C:\\Backup", returned=0)
            yield 10
            for group in groups:
                yield from self.start(group.members)
            yield cluster.seconds((3, 60))

    def restore_database(self, node):
        cluster = self.cluster
        for resource, copies in self.backup.items():
            resource.copies, resource.group.owner = copies, node
        fields = {"path": "C:\\Backup", "node": node, "force": True, "returned": 0}
        cluster.log("always", "RestoreClusterDatabase", **fields)
        yield 10
        for other in sorted(cluster.up - {node}):
            cluster.log("always", "NodeJoin", node=other)


def group_state(group):
    """Return the state that a poll shows of a group."""
    states = {resource.state for resource in group.members} or {"Offline"}
    if "Failed" in states:
        return "Failed"
    if states & {"OnlinePending", "OfflinePending"}:
        return "Pending"
    return "PartialOnline" if len(states) > 1 else states.pop()
