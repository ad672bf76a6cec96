"""A small replicator with a store and an API of its own. It stands for your existing tool.

It knows nothing of clusckpt, and it has one bug. `wrapped_sync.py` wraps it for the tests.
"""

from copy import deepcopy
from typing import NamedTuple


class Setting(NamedTuple):
    label: str
    kind: int
    data: bytes


def normal(name):
    """Ignore case, one letter at a time."""
    return "".join(letter.upper() if len(letter.upper()) == 1 else letter for letter in name)


class Store:
    """The settings of one host, in folders. A path is a list of names."""

    def __init__(self):
        self.folders = {}

    def make(self, path):
        for length in range(1, len(path) + 1):
            self.folders.setdefault(tuple(map(normal, path[:length])), {})

    def put(self, path, setting):
        self.make(path)
        self.folders[*map(normal, path)][normal(setting.label)] = setting

    def get(self, path):
        """Return the settings of a folder, or raise `KeyError`."""
        return list(self.folders[*map(normal, path)].values())

    def bundle(self, path):
        """Return a copy of a folder and all below it."""
        top = tuple(map(normal, path))
        return deepcopy({at: own for at, own in self.folders.items() if at[: len(top)] == top})

    def erase(self, path):
        for at in self.bundle(path):
            del self.folders[at]

    def install(self, path, bundle):
        self.make(path)
        self.folders.update(deepcopy(bundle))


class Service:
    """An application whose folders follow it from host to host."""

    def __init__(self, store, paths):
        self.store = store
        self.paths = paths
        self.is_active = False
        self.published = {}
        self.publish()

    def publish(self):
        for path in self.paths:
            if bundle := self.store.bundle(path):
                self.published[*path] = bundle

    def activate(self):
        if not self.is_active:
            for path, bundle in self.published.items():
                self.store.install(path, bundle)
            self.is_active = True

    def deactivate(self):
        if self.is_active:
            self.publish()
            self.is_active = False
