"""A state of the reference model in the plain dictionaries that `ExpectedCluster` uses."""

from clusckpt_model.state import Container
from tests.support.model.expected_cluster import plain_name, subtree


def plain(key, path=""):
    """Convert a tree of the model to a dictionary. A container is a tree of one key."""
    if isinstance(key, Container):
        return {path: int(key.keys)}
    tree = {path: next((value.content[0] for value in key.values.values()), None)} if path else {}
    for name, (_, subkey) in key.subkeys.items():
        tree |= plain(subkey, f"{path}\\{name}" if path else name)
    return tree


def copies_in(database):
    """Return the stored copies of a state or a backup. A listed root without a copy has None."""
    listed = [
        (r, plain_name(root)) for r, own in database.resources.items() for root in own.checkpoints
    ]
    stored = {
        (r, plain_name(root)): plain(tree, plain_name(root))
        for (r, root), tree in database.copies.items()
    }
    return dict.fromkeys(listed) | stored


class Actual:
    """What can be observed of one outcome of the model."""

    def __init__(self, state):
        """Convert a state to dictionaries."""
        self.registries = {name: plain(node.registry) for name, node in state.nodes.items()}
        for name, node in state.nodes.items():
            for given, container in node.containers.items():
                self.registries[name] |= plain(container, plain_name(given))
        self.states = {name: resource.state for name, resource in state.resources.items()}
        self.copies = copies_in(state)
        self.backup = next(map(copies_in, state.backups.values()), None)

    def tree(self, expected, checkpoint):
        """Return the tree of a checkpoint on its owner."""
        return subtree(self.registries[expected.owner(checkpoint[0])], checkpoint[1])
