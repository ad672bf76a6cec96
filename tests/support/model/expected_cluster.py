"""What the seven rules say that a cluster holds, in plain dictionaries.

It uses no code of the reference model. The rules leave open when the Cluster service takes each
step, so `follow` is told the names of the steps. All data is computed here.

A tree maps each key to its one value, or to None. A checkpoint is a resource and a root.
The key container is one more key, `BOX`, whose changes the Cluster service does not notice.
"""

from copy import copy

BOX, CONTAINER = "BOX", "1\\\\BOX"


def plain_name(name):
    name = getattr(name, "folded", name)
    return BOX if name == CONTAINER else name


def is_under(root, key):
    return f"{key}\\".startswith(f"{root}\\")


def subtree(tree, root):
    return {key: value for key, value in tree.items() if is_under(root, key)}


def replaced(tree, root, new):
    """Return a tree with other keys under a root, and with the parents that they need."""
    parents = {root[:n]: None for n, letter in enumerate(root) if letter == "\\" and new}
    return parents | {key: tree[key] for key in tree if not is_under(root, key)} | new


class ExpectedCluster:
    """The expected state, and the checkpoints that each rule applied to in the last event."""

    def __init__(self, registries, owners, *, is_immediate):
        """`is_immediate` is true if a change is captured in its own step."""
        self.registries, self.owners, self.is_immediate = registries, owners, is_immediate
        self.groups, self.states, self.copies, self.snapshots = {}, {}, {}, {}
        self.backup, self.backup_groups = None, None
        self.settings = {}  # by checkpoint, the tree that the main theorem promises
        self.unsaved, self.unrestored, self.unwatched, self.edited = set(), set(), set(), set()
        self._forget_event()

    def _forget_event(self):
        self.captured, self.overwritten = set(), set()
        self.started, self.collided, self.due = set(), set(), set()
        self.has_restored = False

    def next(self):
        """Return a copy to which the next event can be applied."""
        other = copy(self)
        vars(other).update({name: copy(value) for name, value in vars(self).items()})
        ExpectedCluster._forget_event(other)
        return other

    def owner(self, resource):
        """Return the node that hosts a resource."""
        return self.owners[self.groups[resource]]

    def tree(self, checkpoint):
        """Return the tree of a checkpoint on its owner."""
        return subtree(self.registries[self.owner(checkpoint[0])], checkpoint[1])

    def checkpoints(self, resource):
        """Return the checkpoints of a resource."""
        return {checkpoint for checkpoint in self.copies if checkpoint[0] == resource}

    def is_stopped(self, resource):
        """Return whether a resource is offline or failed."""
        return self.states[resource] == "stopped"

    def back_up(self):
        """Remember the stored copies, and the group of each resource."""
        self.backup, self.backup_groups = {**self.copies}, {**self.groups}

    def restore_database(self):
        """Stop every resource, and bring back the backup. The registries stay as they are."""
        for checkpoint in [*self.copies]:
            self.remove(checkpoint)
        self.copies, self.groups = {**self.backup}, {**self.backup_groups}
        self.states = dict.fromkeys(self.groups, "stopped")

    def add(self, checkpoint):
        """Add a checkpoint, whose first copy is the tree on the owner."""
        self.copies[checkpoint] = self.settings[checkpoint] = self.tree(checkpoint)

    def remove(self, checkpoint):
        """Forget a checkpoint."""
        for trees in (self.copies, self.snapshots, self.settings):
            trees.pop(checkpoint, None)
        for marked in (self.unsaved, self.unrestored, self.unwatched, self.edited):
            marked.discard(checkpoint)

    def edit(self, node, key, new):
        """Let an application replace the keys at and under a key."""
        before = {checkpoint: self.tree(checkpoint) for checkpoint in self.copies}
        self.registries[node] = replaced(self.registries[node], key, new)
        for checkpoint in (own for own in before if self.tree(own) != before[own]):
            state = self.states[checkpoint[0]]
            if state == "stopped":
                self.edited.add(checkpoint)
                continue
            self.settings.pop(checkpoint, None)
            if state == "starting" and self.is_immediate:
                self.unrestored.add(checkpoint)
            elif key == BOX:
                continue
            elif not self.tree(checkpoint):
                # A deleted root cannot be copied, and Windows does not watch a recreated one.
                self.unsaved.discard(checkpoint)
                self.unwatched |= (
                    {checkpoint} if state == "online" and not self.is_immediate else set()
                )
            elif state == "online" and checkpoint not in self.unwatched:
                self.settings[checkpoint] = self.tree(checkpoint)
                self.unsaved.add(checkpoint)
                if self.is_immediate:
                    self._capture(checkpoint, self.tree(checkpoint))

    def wait(self):
        """Let the capture delay pass, after which every change of an online resource is due."""
        self.due |= {own for own in self.unsaved if self.states[own[0]] == "online"}

    def _capture(self, checkpoint, tree):
        if tree and self.states[checkpoint[0]] != "stopped":
            self.copies[checkpoint] = tree
            self.captured.add(checkpoint)
            self.unsaved -= {checkpoint} if tree == self.tree(checkpoint) else set()

    def _restore(self, checkpoint):
        (resource, root), node = checkpoint, self.owner(checkpoint[0])
        before = self.registries[node]
        self.registries[node] = replaced(before, root, self.copies[checkpoint])
        self.unrestored.discard(checkpoint)
        self.has_restored = True
        self.overwritten |= {checkpoint} & self.edited
        for other in [*self.copies]:
            state, overlaps = (
                self.states[other[0]],
                is_under(root, other[1]) or is_under(other[1], root),
            )
            if (
                other == checkpoint
                or self.owner(other[0]) != node
                or state == "stopped"
                or not overlaps
            ):
                continue
            # The theorem's two exceptions: a collision, and a nested root with another copy.
            if self.settings.get(other) != self.tree(other):
                self.settings.pop(other, None)
            if state == "online" and subtree(before, other[1]) != self.tree(other):
                self.collided.add(other)
            self.unsaved -= set() if self.tree(other) else {other}
            if self.is_immediate and state == "online" and root != BOX:
                self._capture(other, self.tree(other))
            elif self.is_immediate and state == "starting" and other[0] != resource:
                self.unrestored.add(other)

    def _stop(self, resource):
        self.states[resource], own = "stopped", self.checkpoints(resource)
        for checkpoint in own & self.unsaved:  # With a delayed capture, a failure loses these.
            self.settings.pop(checkpoint, None)
        self.unsaved -= own
        self.unwatched -= own

    def follow(self, action, subject, other=None):  # noqa: C901 - one case for each step
        """Apply one step of the Cluster service. `other` is a root or a node."""
        checkpoint, own = (subject, other), self.checkpoints(subject)
        match action:
            case "begin_online":
                self.states[subject] = "starting"
                self.unrestored |= own
            case "restore":
                self._restore(checkpoint)
            case "complete_online":
                self.states[subject] = "online"
                self.started |= own
                self.overwritten |= own & self.edited
                self.edited -= own
            case "capture" | "save" if checkpoint not in self.unwatched:
                self._capture(checkpoint, self.tree(checkpoint))
            case "take_snapshot":
                self.snapshots[checkpoint] = self.tree(checkpoint)
            case "store_snapshot":
                self._capture(checkpoint, self.snapshots.pop(checkpoint))
            case "begin_offline":
                self.states[subject] = "stopping"
            case "complete_offline" | "fail" | "terminate":
                if action == "complete_offline":  # An orderly stop must have saved every change.
                    self.due |= own & self.unsaved
                    self.unsaved -= own
                self._stop(subject)
            case "crash":
                for resource in [name for name in self.states if self.owner(name) == subject]:
                    self._stop(resource)
            case "move" | "failover":
                self.owners[subject] = other
                self.edited -= {own for own in self.edited if self.groups[own[0]] == subject}
