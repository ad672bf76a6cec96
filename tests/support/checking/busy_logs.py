"""Logs that are never quiet, with a separate model of when a stored copy is late."""

from tests.support.checking.ordinary_traces import trace_file

A, B, INNER, OTHER = "Software\\A", "Software\\B", "Software\\A\\Inner", "Software\\Other"
DELAY = 60
LAYOUTS = {
    "separate": {"R": [A, B], "Q": [OTHER]},
    "nested": {"R": [A, INNER], "Q": [OTHER]},
    "shared": {"R": [A, B], "Q": [OTHER], "Idle": [A]},
}


class Root:
    """The stored copies of one root that a delay allows, as pairs of copy and snapshot."""

    def __init__(self, keys):
        """Start with 0 in each key."""
        self.versions = [(float("-inf"), dict.fromkeys(keys, 0))]
        self.states = {(0, 0)}
        self.actual = 0

    def write(self, key, value, at):
        """Change the tree, if it has the key."""
        if key in (tree := self.versions[-1][1]):
            self.versions.append((at, tree | {key: value}))
            self.capture()

    def capture(self):
        """Add what reading the tree and storing it can lead to."""
        last = len(self.versions) - 1
        copies = {index for state in self.states for index in state}
        self.states |= {(copy, end) for copy in copies for end in (copy, last)} | {(last, last)}

    def observe(self, tree, at):
        """Return whether the copy can be a tree."""
        old = max(n for n, (written, _) in enumerate(self.versions) if written + DELAY < at)
        if tree not in [version for _, version in self.versions[old:]]:
            return False
        self.states = {state for state in self.states if self.versions[state[0]][1] == tree}
        if is_possible := bool(self.states):
            self.capture()
        return is_possible


def busy_log(chance, roots):
    """Return lines, and the number of the first one that the delay forbids."""
    models = {root: Root([key for key in roots if key.startswith(root)]) for root in roots}
    lines, at = [{"call": "OnlineClusterResource", "resource": "R", "at": 0}], 0
    values, diligence = chance.choice([3, 10**6]), chance.choice([0.05, 0.3, 0.6])
    for _ in range(chance.randrange(10, 40)):
        at += chance.choice([1, 7, 25])
        key, value = chance.choice(roots), chance.randrange(values)
        line = {"call": "RegSetValueEx", "node": "N1", "key": key, "name": "v", "value": value}
        if chance.random() < 0.25:
            call = chance.choice(["OnlineClusterResource", "OfflineClusterResource"])
            line, key = {"call": call, "resource": "Q"}, None
        elif chance.random() < 0.15:
            line, key = line | {"node": "N2"}, None
        lines.append(line | {"at": at})
        for model in models.values():
            model.write(key, value, at)
            if chance.random() < diligence:
                model.actual = len(model.versions) - 1
        if chance.random() < 0.2:
            root = chance.choice(roots)
            tree = models[root].versions[models[root].actual][1]
            lines[-1]["observed"] = {"stored": {"R": {root: as_seen(tree)}}}
            if not models[root].observe(tree, at):
                return lines, len(lines) + 1
    trees = {root: model.versions[model.actual][1] for root, model in models.items()}
    seen = {"stored": {"R": {root: as_seen(tree) for root, tree in trees.items()}}}
    # After a failover, the restore of a nested root would change the other copy.
    is_nested = INNER in roots
    last = {"call": "NodeCrash", "node": "N2" if is_nested else "N1"}
    lines.append(last | {"at": at + 1, "observed": seen})
    is_allowed = all(models[root].observe(tree, at + 1) for root, tree in trees.items())
    return lines, None if is_allowed else len(lines) + 1


def as_seen(tree):
    """Return the observation of a tree."""
    return {key: {"v": value} for key, value in tree.items()}


def busy_trace(folder, layout, lines):
    """Write a trace in which only R has an owner that crashes."""
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": f"G{name}", "owner": "N1" if name == "R" else "N2"} for name in layout],
        "resources": [
            {"name": name, "group": f"G{name}", "registry_checkpoints": [{"key": k} for k in keys]}
            for name, keys in layout.items()
        ],
    }
    tree = {key: {"v": 0} for keys in layout.values() for key in keys}
    return trace_file(folder, *lines, cluster=cluster, registry={"N1": tree, "N2": tree})
