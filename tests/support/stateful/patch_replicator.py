"""A registry replicator that keeps its stored copies as text exports and sends patches.

The stored copy of a root is a text file in the style of a .reg export: a header line for each
key, and then a line for each of its values. Long binary data is wrapped onto continuation lines.

Each root of an online resource has a watch on the owner. An edit marks the watches above it as
dirty. A capture exports a dirty tree, compares the lines with the watch's baseline, and sends only
the removed and added lines to the quorum. An orderly offline and a new checkpoint write the whole
file. A restore parses the file, prunes what the file does not have, and writes what differs.

A model wrote it, with its bugs and valid variants, from the documentation alone and without sight
of the test generators. Do not adapt it to them.
"""

import re
from dataclasses import dataclass
from functools import lru_cache
from itertools import count

from clusckpt_spec.formats.values import RawValue

BUGS = {
    "unescape_in_passes": "The parser undoes one escape after another, so a backslash that is "
    "followed by the letter n or r comes back as a line break.",
    "unicode_line_breaks": "The reader also splits lines at form feeds and Unicode line "
    "separators, which the writer does not escape, and drops the broken value.",
    "expand_string_flattened": "The export writes REG_EXPAND_SZ text as a plain string.",
    "one_continuation_line": "The reader joins only the first continuation line, so binary data "
    "that needs three lines or more is cut short.",
    "empty_keys_not_exported": "The export writes a header only with a value, so a subkey with "
    "no value in or below it is lost.",
    "split_at_first_equals": "The parser splits a line at its first equals sign, and drops a "
    "value that has one in its name.",
    "value_deletion_unnoticed": "The deletion of a value does not mark any watch as dirty.",
    "patch_ignores_section": "A patch removes the first line with the same text, even if that "
    "line belongs to another key.",
    "nearest_watch_only": "A change is reported only to the deepest watched root above it.",
    "stale_baseline": "A resource that returns to a node makes patches against the baseline "
    "that it left there, and not against the stored copy.",
    "prune_skips_empty_sections": "A restore keeps the local values of a key that has no values "
    "in the stored copy.",
    "same_revision_not_restored": "A restore is skipped if the node has had this revision of the "
    "file, although the tree may have been edited since.",
    "prune_by_prefix": "A restore also prunes siblings whose names start with the root's name.",
    "remove_drops_shared_files": "Removing a checkpoint deletes the stored copies that other "
    "resources have of the same key.",
    "capture_stops_at_clean_root": "The capture of a resource ends at its first unchanged root.",
    "added_root_not_watched": "A root that is added to an online resource has no watch until the "
    "resource starts again.",
    "old_file_reused": "A removed checkpoint leaves its file behind, and adding the root again "
    "adopts that file instead of taking a first copy.",
    "failover_skips_resources": "A failover removes resources from the list that it iterates "
    "over, so every second resource of a group stays offline.",
    "move_saves_failed": "A move saves the trees of failed resources as if they were online.",
    "watch_stays_on_crashed_node": "A crash does not close the watches, so after the failover "
    "the resource still watches its old node.",
}

VARIANTS = {
    "capture_at_once": "Every change is captured before the call that made it returns.",
    "inner_roots_first": "Nested roots are restored from the inside out.",
    "restart_at_once": "A resource that fails is restarted at once on the same node.",
    "fail_over_to_last": "The groups of a crashed node go to the last node that is up.",
}

ONLINE, OFFLINE, FAILED = "Online", "Offline", "Failed"
BYTES_PER_LINE = 25
ESCAPES = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r", "\0": "\\0"})
UNESCAPES = {"n": "\n", "r": "\r", "0": "\0"}
QUOTED = r'"(?:[^"\\]|\\.)*"'
NAME = re.compile(f"@|{QUOTED}", re.DOTALL)
STRING = re.compile(QUOTED, re.DOTALL)
DWORD = re.compile(r"dword:([0-9a-f]+)")
BINARY = re.compile(r"hex\((\w+)\):([0-9A-Fa-f,]*)")


@lru_cache(maxsize=4096)
def fold(name):
    """Return the form of a name that ignores case, letter by letter."""
    return "".join(letter.upper() if len(letter.upper()) == 1 else letter for letter in name)


def is_under(key, root):
    """Tell whether a folded key is the root or one of its subkeys."""
    return key == root or key.startswith(root + "\\")


def lineage(key):
    """Return the parents of a key, outermost first, and then the key."""
    parts = key.split("\\")
    return ["\\".join(parts[:end]) for end in range(1, len(parts) + 1)]


class TextFormat:
    """Writes, reads and patches exports.

    In memory, an export is a dict from each key to the list of its unwrapped value lines.
    """

    def __init__(self, bug):
        self.bug = bug

    def export(self, hive, root):
        """Return the sections for the tree under a root."""
        return {
            key: [self._line(name, value) for name, value in hive[key].values()]
            for key in sorted(hive)
            if is_under(key, root)
            and (self.bug != "empty_keys_not_exported" or hive[key] or key == root)
        }

    def write(self, sections):
        """Return the text of a file with these sections."""
        lines = []
        for key in sorted(sections):
            lines.append(f"[{key}]")
            lines.extend(self._wrap(line) for line in sections[key])
        return "\n".join(lines)

    def read(self, text):
        """Return the sections of a file."""
        lines = iter(text.splitlines() if self.bug == "unicode_line_breaks" else text.split("\n"))
        sections, section = {}, []
        for line in lines:
            while line.endswith(",\\"):
                line = line[:-1] + next(lines, "").lstrip(" ")
                if self.bug == "one_continuation_line":
                    line = line.removesuffix("\\")
            if line.startswith("[") and line.endswith("]"):
                section = sections.setdefault(line[1:-1], [])
            elif line.startswith(('"', "@")):
                section.append(line)
        return sections

    def parse(self, text):
        """Return the tree in a file, with the parents of its keys. Bad lines are skipped."""
        tree = {}
        for key, lines in self.read(text).items():
            for parent in lineage(key):
                tree.setdefault(parent, {})
            for name, value in filter(None, map(self._entry, lines)):
                tree[key][fold(name)] = (name, value)
        return tree

    def diff(self, old, new):
        """Return a patch: the dropped keys, and the removed and added lines of changed keys."""
        hunks = []
        for key, lines in new.items():
            before = old.get(key, [])
            removed = [line for line in before if line not in lines]
            added = [line for line in lines if line not in before]
            if removed or added or key not in old:
                hunks.append((key, removed, added))
        return [key for key in old if key not in new], hunks

    def apply(self, text, patch):
        """Return the text of a file after a patch."""
        sections = self.read(text)
        dropped, hunks = patch
        for key in dropped:
            sections.pop(key, None)
        for key, removed, added in hunks:
            section = sections.setdefault(key, [])
            places = sections.values() if self.bug == "patch_ignores_section" else [section]
            for line in removed:
                for place in places:
                    if line in place:
                        place.remove(line)
                        break
            section.extend(added)
        return self.write(sections)

    def _line(self, name, value):
        return f"{self._quote(name) if name else '@'}={self._data(value)}"

    def _data(self, value):
        if isinstance(value, int):
            return f"dword:{value:08x}"
        if isinstance(value, str):
            return self._quote(value)
        if self.bug == "expand_string_flattened" and value.type == "REG_EXPAND_SZ":
            try:
                text = bytes.fromhex(value.hex).decode("utf-16-le")
            except ValueError:
                pass  # Data that is not text is written as bytes.
            else:
                return self._quote(text.removesuffix("\0"))
        pairs = (value.hex[start : start + 2] for start in range(0, len(value.hex), 2))
        return f"hex({value.type}):{','.join(pairs)}"

    def _wrap(self, line):
        head, colon, data = line.rpartition("):")
        if line.endswith('"') or not colon or "=" in data:
            return line
        width = 3 * BYTES_PER_LINE
        rows = (data[start : start + width] for start in range(0, len(data), width))
        return head + colon + "\\\n  ".join(rows)

    def _entry(self, line):
        if self.bug == "split_at_first_equals":
            match = NAME.fullmatch(line.partition("=")[0])
        else:
            match = NAME.match(line)
        if not match:
            return None
        name = "" if match[0] == "@" else self._unquote(match[0])
        data = line[match.end() + 1 :]
        if STRING.fullmatch(data):
            return name, self._unquote(data)
        if match := DWORD.fullmatch(data):
            return name, int(match[1], 16)
        if match := BINARY.fullmatch(data):
            return name, RawValue(type=match[1], hex=match[2].replace(",", ""))
        return None

    def _quote(self, text):
        return f'"{text.translate(ESCAPES)}"'

    def _unquote(self, quoted):
        text = quoted[1:-1]
        if self.bug == "unescape_in_passes":
            text = re.sub(r"\\(.)", lambda m: {"0": "\0", '"': '"'}.get(m[1], m[0]), text)
            return text.replace("\\\\", "\\").replace("\\n", "\n").replace("\\r", "\r")
        return re.sub(r"\\(.)", lambda m: UNESCAPES.get(m[1], m[1]), text)


@dataclass
class File:
    """A stored copy. No two versions of any files have the same revision."""

    text: str
    revision: int


@dataclass
class Watch:
    """The watch on one root of an online resource."""

    node: str
    dirty: bool = False


class Replicator:
    """A cluster with registry checkpoints, and at most one bug and one valid variant."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        if bug is not None and bug not in BUGS:
            raise ValueError(f"unknown bug: {bug}")
        if variant is not None and variant not in VARIANTS:
            raise ValueError(f"unknown variant: {variant}")
        self.bug, self.variant = bug, variant
        self.format = TextFormat(bug)
        self.nodes, self.down = list(cluster.nodes), set()
        self.owners = {group.name: group.owner or self.nodes[0] for group in cluster.groups}
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.states = dict.fromkeys(self.groups, OFFLINE)
        self.roots = {
            resource.name: [fold(root.key) for root in resource.registry_checkpoints]
            for resource in cluster.resources
        }
        self.revisions = count(1)
        self.files = {}  # (resource, root): File
        self.watches = {}  # (resource, root): Watch
        self.baselines = {}  # (node, resource, root): the sections that the next patch starts from
        self.seen = {}  # (node, resource, root): the revision last sent or restored
        self.hives = {node: {} for node in self.nodes}  # key: {folded name: (name, value)}
        for node, keys in registry.items():
            for key, values in keys.items():
                self._create(node, fold(key)).update(
                    (fold(name), (name, value)) for name, value in values.items()
                )
        for resource in self.groups:
            self._save_all(resource)

    def set_value(self, node, key, name, value):
        """Set a value, and create the key and its parents."""
        key = fold(key)
        values = self._create(node, key)
        spelling = values[fold(name)][0] if fold(name) in values else name
        values[fold(name)] = (spelling, value)
        self._notify(node, key)
        self._settle()

    def read_key(self, node, key):
        """Return the values of a key, or None if there is no such key."""
        values = self.hives[node].get(fold(key))
        return None if values is None else dict(values.values())

    def delete_value(self, node, key, name):
        """Delete a value if it exists."""
        key = fold(key)
        deleted = self.hives[node].get(key, {}).pop(fold(name), None)
        if deleted and self.bug != "value_deletion_unnoticed":
            self._notify(node, key)
        self._settle()

    def delete_key(self, node, key):
        """Delete a key with its subkeys if it exists."""
        key = fold(key)
        self._drop(node, [other for other in self.hives[node] if is_under(other, key)])
        self._settle()

    def online(self, resource):
        """Restore the roots of a resource on its owner, and start it."""
        if self.states[resource] == ONLINE:
            return
        inner_first = self.variant == "inner_roots_first"
        for root in sorted(self.roots[resource], key=len, reverse=inner_first):
            self._restore(resource, root)
        for root in self.roots[resource]:
            self._watch(resource, root)
        self.states[resource] = ONLINE
        self._settle()

    def offline(self, resource):
        """Save the roots of an online resource, and stop it."""
        if self.states[resource] == ONLINE:
            self._save_all(resource)
            self._stop(resource, OFFLINE)

    def fail(self, resource):
        """Stop an online resource without a save."""
        if self.states[resource] == ONLINE:
            self._stop(resource, FAILED)
            if self.variant == "restart_at_once":
                self.online(resource)

    def move(self, group, node):
        """Give a group to a node, and start its online and failed resources there."""
        if node == self.owners[group]:
            return
        moving = self._members(group, ONLINE, FAILED)
        for resource in moving:
            if self.bug == "move_saves_failed" and self.states[resource] == FAILED:
                self._save_all(resource)
            self.offline(resource)
        self.owners[group] = node
        for resource in moving:
            self.online(resource)

    def crash(self, node):
        """Stop a node without a save, and start its online resources on another node."""
        self.down.add(node)
        up = [other for other in self.nodes if other not in self.down]
        for group in [group for group, owner in self.owners.items() if owner == node]:
            waiting = self._members(group, ONLINE)
            for resource in waiting:
                if self.bug == "watch_stays_on_crashed_node":
                    self.states[resource] = OFFLINE
                else:
                    self._stop(resource, OFFLINE)
            self.owners[group] = up[-1 if self.variant == "fail_over_to_last" else 0]
            for resource in waiting if self.bug == "failover_skips_resources" else list(waiting):
                self.online(resource)
                waiting.remove(resource)

    def join(self, node):
        """Start a crashed node again."""
        self.down.discard(node)

    def wait(self):
        """Capture every dirty root of every online resource."""
        for resource, roots in self.roots.items():
            for root in roots:
                watch = self.watches.get((resource, root))
                if watch and watch.dirty:
                    self._capture(resource, root, watch)
                elif self.bug == "capture_stops_at_clean_root":
                    break

    def add_checkpoint(self, resource, key):
        """Add a root, and take its first copy from the owner."""
        root = fold(key)
        if root in self.roots[resource]:
            return
        self.roots[resource].append(root)
        if (resource, root) not in self.files:
            self._save(resource, root)
        if self.states[resource] == ONLINE and self.bug != "added_root_not_watched":
            self._watch(resource, root)

    def remove_checkpoint(self, resource, key):
        """Remove a root and its stored copy."""
        root = fold(key)
        if root not in self.roots[resource]:
            return
        self.roots[resource].remove(root)
        self.watches.pop((resource, root), None)
        for node in self.nodes:
            self.baselines.pop((node, resource, root), None)
        if self.bug != "old_file_reused":
            for holder in self.roots if self.bug == "remove_drops_shared_files" else [resource]:
                self.files.pop((holder, root), None)

    def state(self, resource):
        """Return "Online", "Offline" or "Failed"."""
        return self.states[resource]

    def owner(self, group):
        """Return the node that owns a group."""
        return self.owners[group]

    def close(self):
        """Close all watches."""
        self.watches.clear()

    def _host(self, resource):
        return self.owners[self.groups[resource]]

    def _members(self, group, *states):
        return [
            resource
            for resource, state in self.states.items()
            if self.groups[resource] == group and state in states
        ]

    def _create(self, node, key):
        hive = self.hives[node]
        for step in lineage(key):
            if step not in hive:
                hive[step] = {}
                self._notify(node, step)
        return hive[key]

    def _drop(self, node, keys):
        for key in keys:
            del self.hives[node][key]
            self._notify(node, key)

    def _notify(self, node, key):
        hits = [
            (root, watch)
            for (_, root), watch in self.watches.items()
            if watch.node == node and is_under(key, root)
        ]
        for root, watch in hits:
            if self.bug != "nearest_watch_only" or all(len(r) <= len(root) for r, _ in hits):
                watch.dirty = True

    def _settle(self):
        if self.variant == "capture_at_once":
            self.wait()

    def _watch(self, resource, root):
        node, file = self._host(resource), self.files.get((resource, root))
        self.watches.setdefault((resource, root), Watch(node))
        if self.bug != "stale_baseline" or (node, resource, root) not in self.baselines:
            self.baselines[node, resource, root] = self.format.read(file.text) if file else {}

    def _stop(self, resource, state):
        self.states[resource] = state
        for root in self.roots[resource]:
            self.watches.pop((resource, root), None)

    def _store(self, node, resource, root, text, sections):
        file = self.files[resource, root] = File(text, next(self.revisions))
        self.baselines[node, resource, root] = sections
        self.seen[node, resource, root] = file.revision

    def _save_all(self, resource):
        for root in self.roots[resource]:
            self._save(resource, root)

    def _save(self, resource, root):
        node = self._host(resource)
        if root in self.hives[node]:
            sections = self.format.export(self.hives[node], root)
            self._store(node, resource, root, self.format.write(sections), sections)

    def _capture(self, resource, root, watch):
        node, file = watch.node, self.files.get((resource, root))
        watch.dirty = False
        if file is None:
            self._save(resource, root)
        elif root in self.hives[node]:
            sections = self.format.export(self.hives[node], root)
            patch = self.format.diff(self.baselines[node, resource, root], sections)
            self._store(node, resource, root, self.format.apply(file.text, patch), sections)

    def _restore(self, resource, root):
        node, file = self._host(resource), self.files.get((resource, root))
        if file is None:
            return
        current = self.seen.get((node, resource, root)) == file.revision
        if current and self.bug == "same_revision_not_restored":
            return
        tree = self.format.parse(file.text)
        covers = str.startswith if self.bug == "prune_by_prefix" else is_under
        self._drop(node, [key for key in self.hives[node] if covers(key, root) and key not in tree])
        for key, stored in tree.items():
            if not is_under(key, root):
                continue
            values = self._create(node, key)
            if values != stored and (stored or self.bug != "prune_skips_empty_sections"):
                self.hives[node][key] = stored
                self._notify(node, key)
        self.seen[node, resource, root] = file.revision
