"""Maintenance of a simulated cluster: edits of a key, recreated resources, backups and restores."""
# ruff: noqa: D102, D107

from copy import deepcopy

from tests.support.simulation.cluster import BOX, Group, Process
from tests.support.simulation.operations import Operator

MAINTENANCE = ("edit_checkpoint", "recreate", "refused_backup", "restore_while_idle")

MAINTENANCE_FAULTS = (
    "removal keeps the copy",
    "deletion keeps the copy",
    "refused backup is written",
    "stale backup",
    "database is not restored",
    "no capture after maintenance",
    "no restore after maintenance",
)

ACCESS_DENIED, DISK_FULL, QUORUM_DISK_NOT_FOUND = 5, 112, 5086

BACKUP_PATHS = ("D:\\Backup", "D:\\Backup", "d:\\backup", "D:\\Backup\\")
"""Spellings of one folder."""


class Maintainer(Operator):
    """An operator who also changes the cluster database. Every view has those calls."""

    def __init__(self, cluster):
        super().__init__(cluster)
        if len(cluster.groups) == 1:  # A resource can be recreated in this empty group.
            cluster.groups["H"] = Group("H", self.rng.choice(self.settings.nodes))

    def rounds(self):
        ordinary = self.settings.actions
        before = self.rng.choice([[], [("move",)], [ordinary]])
        after = self.rng.choices([ordinary, ordinary, MAINTENANCE], k=self.rng.randint(0, 2))
        return [*before, MAINTENANCE, *after]

    def pause(self):
        """Wait for so long that the clocks show the order of two calls."""
        yield 2 * self.settings.skew + self.cluster.seconds((0.5, 5), (5, 40))

    def call(self, call, returned=0, **fields):
        """Make a call after a pause. The caller applies its effect, just as it returns."""
        cluster, serial = self.cluster, next(self.cluster.serial)
        yield from self.pause()
        cluster.log("always", call, begin=serial, **fields)
        yield cluster.seconds((0.01, 0.5), (0.5, 5))
        cluster.log("always", call, end=serial, **fields, returned=returned)

    def expect(self, resource, trees):
        """Note what the next start of a resource must find, whatever its last run has written."""
        self.cluster.replacements.append((resource, self.cluster.now, trees))

    # Checkpoints and resources

    def control(self, resource, verb, root):
        """Add or delete a checkpoint. A first attempt can lack the permission."""
        code = f"CLUSCTL_RESOURCE_{verb}_{'CRYPTO' if root == BOX else 'REGISTRY'}_CHECKPOINT"
        fields = {"resource": resource.name, "code": code, "input": root}
        if self.rng.random() < 0.1:
            yield from self.call("ClusterResourceControl", ACCESS_DENIED, **fields)
        yield from self.call("ClusterResourceControl", **fields)

    def edit(self, resource):
        yield from self.pause()
        yield from self.cluster.write(Process(resource, resource.group.owner))

    def add_checkpoints(self, resource, fault):
        """Add each root, which captures it. With the fault, the earlier copy is used instead."""
        cluster = self.cluster
        for root in resource.roots:
            yield from self.control(resource, "ADD", root)
        if not cluster.has_fault(fault):
            resource.copies = cluster.trees(resource, resource.group.owner)
        self.expect(resource, cluster.trees(resource, resource.group.owner))
        yield from self.pause()

    def edit_checkpoint(self, resource):
        """Stop a resource, remove its checkpoints, change a key, add them, and start it."""
        stopped = yield from self.stop(resource)
        for root in resource.roots:
            yield from self.control(resource, "DELETE", root)
        yield from self.edit(resource)
        yield from self.add_checkpoints(resource, "removal keeps the copy")
        yield from self.start(stopped)

    def recreate(self, resource):
        """Delete a resource that nothing depends on, and create it in any group."""
        cluster = self.cluster
        resource = [resource, *cluster.dependents(resource)][-1]
        yield from self.stop(resource)
        yield from self.call("DeleteClusterResource", resource=resource.name)
        resource.group.members.remove(resource)
        del cluster.resources[resource.name]

        group = self.rng.choice([*cluster.groups.values()])
        yield from self.call("CreateClusterResource", resource=resource.name, group=group.name)
        resource.group, resource.providers = group, []
        group.members.append(resource)
        cluster.resources[resource.name] = resource

        if self.rng.random() < 0.5:
            yield from self.edit(resource)
        yield from self.add_checkpoints(resource, "deletion keeps the copy")
        yield from self.start([resource])

    # Backups

    def wait_until_idle(self):
        """Wait until no application writes any more, and every capture is due."""
        cluster = self.cluster
        writers = [thread for process in cluster.processes for thread in process.threads[1:]]
        while any(map(cluster.is_running, writers)):
            yield 1
        yield self.settings.capture_delay + 2 * self.settings.skew

    def back_up(self, returned=0):
        cluster = self.cluster
        yield from self.call("BackupClusterDatabase", returned, path=self.rng.choice(BACKUP_PATHS))
        if returned == 0 or cluster.has_fault("refused backup is written"):
            self.backup = {}
            for resource in cluster.resources.values():
                stale = resource.older_copies if cluster.has_fault("stale backup") else {}
                self.backup[resource] = deepcopy(resource.copies | stale)
        yield from self.pause()

    def refused_backup(self, resource):
        """A backup fails. If its folder has an earlier one, the operator returns to that."""
        refusal = self.rng.choice([ACCESS_DENIED, DISK_FULL])
        if self.rng.random() < 0.5:
            yield from self.back_up(refusal)
        else:
            yield from self.restore_while_idle(resource, refusal)

    def restore_while_idle(self, resource, refusal=None):
        """Back up a running cluster while nothing writes, and later return to the backup."""
        cluster = self.cluster
        yield from cluster.write(resource.process)
        yield from self.wait_until_idle()
        yield from self.back_up()
        backed_up = {each: deepcopy(each.copies) for each in cluster.resources.values()}
        if self.rng.random() < 0.6:  # Otherwise only a poll shows that the application lives.
            yield from cluster.write(resource.process)
        yield from self.wait_until_idle()
        if refusal:
            yield from self.back_up(refusal)
        yield from self.force_restore(self.rng.choice(sorted(cluster.up)))
        for restored, trees in backed_up.items():
            self.expect(restored, trees)
        yield from self.resume()

    def force_restore(self, node):
        """Restore the database. The other nodes leave, and no application logs its end."""
        cluster, fields = self.cluster, {"path": self.rng.choice(BACKUP_PATHS), "node": node}
        if self.rng.random() < 0.2:
            refusal = self.rng.choice([ACCESS_DENIED, QUORUM_DISK_NOT_FOUND])
            yield from self.call("RestoreClusterDatabase", refusal, **fields, force=False)
        yield from self.call("RestoreClusterDatabase", **fields, force=True)
        cluster.up = {node}
        for group in cluster.groups.values():
            group.owner = node
        for resource, copies in self.backup.items():
            cluster.end_run(resource, "Offline")
            if not cluster.has_fault("database is not restored"):
                resource.copies = copies

    def resume(self):
        """The other nodes join. The resources restart, or stay offline until they are requested."""
        cluster, groups = self.cluster, [*self.cluster.groups.values()]
        is_automatic = self.rng.random() < 0.6
        yield from self.pause()
        if is_automatic:
            for group in groups:
                cluster.begin_work(group, cluster.start_group(group))
        for node in sorted(set(self.settings.nodes) - cluster.up):
            yield from self.call("NodeJoin", node=node)
            cluster.up.add(node)
        yield from self.wait_for(*groups, source="polls after a request")
        if not is_automatic:
            for resource in cluster.resources.values():
                resource.is_wanted = False  # Each request starts only what it needs.
            yield cluster.seconds((5, 60), (200, 400))
            yield from self.start([*cluster.resources.values()])
