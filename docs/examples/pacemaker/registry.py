"""A registry made of files: a key is a folder, and a value is a JSON file in it."""

import fcntl
import hashlib
import json
import shutil
from contextlib import contextmanager


def file_name(name):
    """Return a file name for any registry name. Like the registry, it ignores case."""
    folded = "".join(c.upper() if len(c.upper()) == 1 else c for c in name)
    readable = "".join(c for c in folded if c.isascii() and c.isalnum())[:16]
    return f"{readable}_{hashlib.sha256(ascii(folded).encode()).hexdigest()[:12]}"


def key_folder(top, key):
    return top.joinpath(*(file_name(name) for name in key.split("\\") if name))


def value_file(folder, name):
    return folder / f"{file_name(name)}.json"


def read_values(folder):
    """Return the values of one key, by name."""
    return dict(json.loads(file.read_bytes()) for file in sorted(folder.glob("*.json")))


class Registry:
    """The registry of the node that owns `folder`."""

    def __init__(self, folder):
        self.folder = folder

    def path(self, key):
        return key_folder(self.folder / "registry", key)

    @contextmanager
    def locked(self):
        """Exclude every other reader and writer, so that a capture copies one version of a tree."""
        with (self.folder / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield

    @contextmanager
    def changing(self):
        with self.locked():
            with (self.folder / "changes").open("a") as changes:
                changes.write(".")
            yield

    def version(self):
        """Return a number that grows with each change."""
        changes = self.folder / "changes"
        return changes.stat().st_size if changes.exists() else 0

    def create_key(self, key):
        with self.changing():
            self.make_folders(key)

    def make_folders(self, key):
        """Create a key and its parents. A file in each folder has the key's real name."""
        folder = self.path("")
        for name in key.split("\\"):
            folder /= file_name(name)
            folder.mkdir(parents=True, exist_ok=True)
            if not (folder / "name").exists():
                self.write(folder / "name", name)

    def write(self, file, data):
        draft = self.folder / "value.new"  # a crash must not leave half a file
        draft.write_text(json.dumps(data))
        draft.replace(file)

    def subkeys(self, key):
        with self.locked():
            return [json.loads(file.read_bytes()) for file in self.path(key).glob("*/name")]

    def set_value(self, key, name, value):
        with self.changing():
            self.make_folders(key)
            self.write(value_file(self.path(key), name), [name, value])

    def delete_value(self, key, name):
        with self.changing():
            value_file(self.path(key), name).unlink(missing_ok=True)

    def delete_tree(self, key):
        with self.changing():
            if self.path(key).exists():
                shutil.rmtree(self.path(key))
