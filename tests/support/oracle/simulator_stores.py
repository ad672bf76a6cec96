"""The registries and stored copies of `simulator`: one run's values, and bounds on every run's."""

BUGS = (
    "never captures",
    "drops one capture",
    "captures after the bound",
    "ignores subkeys",
    "ignores deleted values",
    "captures offline edits",
    "no capture at add",
    "no save at offline",
    "never restores",
    "no restore on the same node",
    "restores a stale copy",
    "merges at restore",
    "unlogged failed restore",
    "unlogged open key",
    "unlogged restart",
    "unlogged failure",
    "unlogged write",
    "write logged late",
    "slow start not shown",
    "slow stop not shown",
)
"""The bugs. Some are in `Registries`, and the others in what `Simulator` logs."""

ONLINE, OFFLINE, FAILED = "Online", "Offline", "Failed"
STARTING, STOPPING = "OnlinePending", "OfflinePending"
RUNNING = (ONLINE, STARTING, STOPPING)
VALUE_NAMES = ("a", "b")


def under(root, key):
    """Return whether a key is the root or one of its subkeys."""
    return key == root or key.startswith(root + "\\")


def overlap(first, second):
    """Return whether one key contains the other."""
    return under(first, second) or under(second, first)


class Store:
    """Registries and checkpoints. A cell is a pair of a key and a value name."""

    def __init__(self, registry, roots, node_of):
        """Start with every resource offline, and with the owner's trees as the stored copies."""
        self.registry, self.node_of = registry, node_of
        self.states = dict.fromkeys(roots, OFFLINE)
        self.stored = {}
        for resource, keys in roots.items():
            for root in keys:
                self.save((resource, root))

    def tree(self, checkpoint):
        """Return the cells under the root of a checkpoint, on the owner of its resource."""
        resource, root = checkpoint
        cells = self.registry[self.node_of(resource)]
        return {cell: value for cell, value in cells.items() if under(root, cell[0])}

    def checkpoints(self, *resources):
        """Return the checkpoints of some resources, as pairs of a resource and a root."""
        return [checkpoint for checkpoint in self.stored if checkpoint[0] in resources]

    def hosted(self, node):
        """Return the checkpoints of the resources that a node owns."""
        return [checkpoint for checkpoint in self.stored if self.node_of(checkpoint[0]) == node]

    def save(self, checkpoint):
        """Make the owner's tree the stored copy."""
        raise NotImplementedError


class Registries(Store):
    """The values of one run. A value that does not exist is None."""

    def __init__(self, registry, roots, node_of, rng, bug):
        """Start a run with one of `BUGS`, or with None."""
        self.rng, self.bug = rng, bug
        self.dirty = {}  # checkpoint: time of the oldest change that must still be captured
        self.optional = set()  # checkpoints with a change that may be captured
        self.snapshots, self.previous, self.last_node = {}, {}, {}
        self.deferred = set()  # pending resources that restore or save when they finish
        self.eagerness = rng.choice((0, 0, 0.2, 0.6))
        super().__init__(registry, roots, node_of)

    def save(self, checkpoint):
        """Make the owner's tree the stored copy."""
        self.previous[checkpoint] = self.stored.get(checkpoint, self.tree(checkpoint))
        self.stored[checkpoint] = self.tree(checkpoint)
        self.forget(checkpoint)

    def forget(self, checkpoint):
        """Cancel the captures that a checkpoint is waiting for."""
        self.dirty.pop(checkpoint, None)
        self.snapshots.pop(checkpoint, None)
        self.optional.discard(checkpoint)

    def capture(self, checkpoint):
        """Capture a changed tree."""
        if self.bug == "drops one capture" and self.rng.random() < 0.5:
            self.bug = None
            self.forget(checkpoint)
        elif self.bug != "never captures":
            self.save(checkpoint)

    def run_captures(self, due):
        """Capture the changes that were made at or before the time `due`, and some others."""
        for checkpoint in sorted({*self.dirty, *self.optional}):
            if self.states[checkpoint[0]] != ONLINE:
                continue
            if checkpoint in self.dirty and self.dirty[checkpoint] <= due:
                self.capture(checkpoint)
            elif self.rng.random() < self.eagerness and self.bug != "never captures":
                if checkpoint in self.snapshots:
                    self.store_snapshot(checkpoint)
                elif self.rng.random() < 0.4:
                    self.snapshots[checkpoint] = self.tree(checkpoint)
                else:
                    self.capture(checkpoint)

    def store_snapshot(self, checkpoint):
        """Store a tree that was read earlier. Later changes still need a capture."""
        self.stored[checkpoint] = self.snapshots.pop(checkpoint)
        if self.stored[checkpoint] == self.tree(checkpoint):
            self.forget(checkpoint)

    def write(self, node, cell, value, now):
        """Set or delete a value."""
        self.registry[node][cell] = value
        for checkpoint in self.hosted(node):
            resource, root = checkpoint
            ignored = (self.bug == "ignores subkeys" and cell[0] != root) or (
                self.bug == "ignores deleted values" and value is None
            )
            if ignored or not under(root, cell[0]):
                continue
            if self.states[resource] == ONLINE:
                self.dirty.setdefault(checkpoint, now)
            elif self.states[resource] == STARTING and resource not in self.deferred:
                self.optional.add(checkpoint)
            elif self.bug == "captures offline edits":
                self.save(checkpoint)

    def add(self, checkpoint):
        """Add a checkpoint."""
        self.save(checkpoint)
        if self.bug == "no capture at add":
            self.stored[checkpoint] = dict.fromkeys(self.stored[checkpoint])

    def remove(self, checkpoint):
        """Remove a checkpoint."""
        del self.stored[checkpoint]
        self.forget(checkpoint)

    def restore(self, resource, blocked):
        """Restore the checkpoints of a resource that are not blocked, in any order."""
        node, checkpoints = self.node_of(resource), self.checkpoints(resource)
        same_node = self.last_node.get(resource) == node
        self.last_node[resource] = node
        if self.bug == "never restores" or (
            self.bug == "no restore on the same node" and same_node
        ):
            return
        self.rng.shuffle(checkpoints)
        for checkpoint in checkpoints:
            if checkpoint in blocked:
                continue
            copies = self.previous if self.bug == "restores a stale copy" else self.stored
            copy = copies[checkpoint]
            if self.bug == "merges at restore":
                copy = {cell: value for cell, value in copy.items() if value is not None}
            before = {other: self.tree(other) for other in self.hosted(node)}
            self.registry[node].update(copy)
            for other, tree in before.items():
                if self.states[other[0]] == ONLINE and tree != self.tree(other):
                    self.optional.add(other)

    def start(self, resources, blocked=()):
        """Bring stopped or starting resources online, in the given order."""
        for resource in resources:
            if self.states[resource] not in RUNNING or resource in self.deferred:
                self.restore(resource, blocked)
            self.deferred.discard(resource)
            self.states[resource] = ONLINE

    def begin_start(self, resource, *, defer):
        """Make a resource pending, and restore now or when it finishes."""
        self.states[resource] = STARTING
        if defer:
            self.deferred.add(resource)
        else:
            self.restore(resource, ())

    def begin_stop(self, resource, *, defer):
        """Make a resource pending, and save now or when it finishes."""
        if defer:
            self.deferred.add(resource)
        else:
            self.stop(resource)
        self.states[resource] = STOPPING

    def stop(self, resource):
        """Take a resource offline in an orderly way."""
        unsaved = self.states[resource] == ONLINE or resource in self.deferred
        if unsaved and self.bug != "no save at offline":
            for checkpoint in self.checkpoints(resource):
                self.save(checkpoint)
        self.kill(resource)

    def kill(self, resource):
        """Stop a resource without a save."""
        self.states[resource] = OFFLINE
        self.deferred.discard(resource)
        for checkpoint in self.checkpoints(resource):
            self.forget(checkpoint)


class Bounds(Store):
    """The set of possible values of each cell in an ordinary run.

    A stored copy is a list of versions, oldest first, and any of them can be the one on the quorum.
    Each version has the time of the change that requires its capture, or None. Cells are tracked
    separately, so the sets can be too large but never too small.
    """

    def save(self, checkpoint):
        """Make the owner's tree the only possible stored copy."""
        self.stored[checkpoint] = [(None, self.tree(checkpoint))]

    def copy(self, checkpoint):
        """Return the possible values of each cell of a stored copy."""
        trees = [tree for _, tree in self.stored[checkpoint]]
        return {cell: frozenset().union(*(tree[cell] for tree in trees)) for cell in trees[0]}

    def may_capture(self, checkpoint):
        """Allow the current tree as the stored copy, without requiring it."""
        latest = self.stored[checkpoint][-1][1]
        for cell, values in self.tree(checkpoint).items():
            latest[cell] |= values

    def run_captures(self, due):
        """Drop the versions that precede a change made before the time `due`."""
        for versions in self.stored.values():
            forced = [i for i, (at, _) in enumerate(versions) if at is not None and at < due]
            del versions[: max(forced, default=0)]

    def write(self, node, cell, value, now):
        """Set or delete a value."""
        certain = value not in self.registry[node][cell]
        self.registry[node][cell] = frozenset({value})
        for checkpoint in self.hosted(node):
            state = self.states[checkpoint[0]]
            if state in RUNNING and under(checkpoint[1], cell[0]):
                if state == ONLINE and certain:
                    self.stored[checkpoint].append((now, self.tree(checkpoint)))
                else:
                    self.may_capture(checkpoint)

    def restore(self, checkpoints, *, certain):
        """Restore checkpoints in any order. Other running resources may capture the result."""
        restored = {}
        for checkpoint in checkpoints:
            node = self.node_of(checkpoint[0])
            for cell, values in self.copy(checkpoint).items():
                kept = frozenset() if certain else self.registry[node][cell]
                restored[node, cell] = restored.get((node, cell), kept) | values
        for (node, cell), values in restored.items():
            self.registry[node][cell] = values
        for checkpoint in checkpoints:
            for other in self.hosted(self.node_of(checkpoint[0])):
                running = self.states[other[0]] in RUNNING
                if running and other != checkpoint and overlap(other[1], checkpoint[1]):
                    self.may_capture(other)

    def run_pending_restores(self):
        """Allow the restores of the starting resources to happen now."""
        starting = [resource for resource, state in self.states.items() if state == STARTING]
        self.restore(self.checkpoints(*starting), certain=False)

    def start(self, resources, blocked=()):
        """Bring resources online."""
        self.states.update(dict.fromkeys(resources, ONLINE))
        checkpoints = [entry for entry in self.checkpoints(*resources) if entry not in blocked]
        self.restore(checkpoints, certain=True)

    def begin_stop(self, resource):
        """Make a resource pending. Its save can read any tree from now on."""
        self.kill(resource)
        self.states[resource] = STOPPING
        for checkpoint in self.checkpoints(resource):
            self.stored[checkpoint].append((None, self.tree(checkpoint)))

    def stop(self, resource):
        """Take a resource offline in an orderly way."""
        if self.states[resource] == ONLINE:
            self.begin_stop(resource)
        for checkpoint in self.checkpoints(resource):
            del self.stored[checkpoint][:-1]
        self.states[resource] = OFFLINE

    def kill(self, resource):
        """Stop a resource without a save."""
        self.states[resource] = OFFLINE
        for checkpoint in self.checkpoints(resource):
            self.stored[checkpoint] = [(None, self.copy(checkpoint))]

    def observe(self, node, cell, value):
        """Record an observed value, and return whether it was possible."""
        possible = value in self.registry[node][cell]
        self.registry[node][cell] = frozenset({value})
        return possible
