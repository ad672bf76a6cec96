"""Copiers that restore by applying a difference. Each faulty one has one bug in that code."""
# ruff: noqa: D102

from difflib import SequenceMatcher
from fnmatch import fnmatchcase

from clusckpt_model.names import fold
from tests.support.stateful.faulty_copiers import Correct


class Incremental(Correct):
    """Deletes what is gone, adds what is new, and updates what differs. It is correct."""

    def restore(self, node, root, copy):
        local = {fold(key): (key, values) for key, values in self.read_tree(node, root).items()}
        wanted = {fold(key) for key in copy}
        for folded, (key, _) in local.items():
            if folded not in wanted and folded.rpartition("\\")[0] in wanted:
                self._remove_key(node, key)
        for key, values in copy.items():
            self.create_key(node, key)
            self._restore_values(node, key, local.get(fold(key), (key, {}))[1], values)

    def _restore_values(self, node, key, old, new):
        stale = {fold(name): name for name in old}
        for name, value in new.items():
            old_name = stale.pop(fold(name), None)
            if old_name is None or self._needs_update(name, old[old_name], value):
                self.set_value(node, key, name, self._updated(old.get(old_name), value))
        for name in stale.values():
            self._remove_value(node, key, name)

    def _needs_update(self, _name, old, new):
        return self._compared(*self.to_bytes(old)) != self._compared(*self.to_bytes(new))

    def _compared(self, kind, data):
        return kind, data

    def _updated(self, old, new):
        both = [self.to_bytes(value) for value in (old, new) if value is not None]
        is_list = [kind == 7 and data.isascii() and data.endswith(bytes(4)) for kind, data in both]
        if is_list != [True, True] or any(len(data) % 2 for _, data in both):
            return new
        items = self._edited(*(_items(data)[:-2] for _, data in both))
        return self.from_bytes(7, "\0".join([*items, "", ""]).encode("utf-16-le"))

    def _edited(self, _old, new):
        return new

    def _remove_value(self, node, key, name):
        self.delete_value(node, key, name)

    def _remove_key(self, node, key):
        self.delete_key(node, key)


class QuotedUpdate(Incremental):
    """Its SQL statement matches no row if a name has an apostrophe."""

    def _needs_update(self, name, old, new):
        return "'" not in name and super()._needs_update(name, old, new)


class HyphenAppends(Incremental):
    """Cannot update the name "-", which means the end of a list in JSON Patch."""

    def _needs_update(self, name, old, new):
        return name != "-" and super()._needs_update(name, old, new)


class IgnoresType(Incremental):
    """Compares only the data."""

    def _compared(self, _kind, data):
        return data


class FirstItemOnly(Incremental):
    """Compares a list up to its first NUL."""

    def _compared(self, kind, data):
        return kind, _items(data)[0] if kind == 7 else data


class IgnoresOrder(Incremental):
    """Compares a list without its order."""

    def _compared(self, kind, data):
        return kind, sorted(_items(data)) if kind == 7 else data


class ComparesFloats(Incremental):
    """Compares a REG_QWORD as JavaScript would."""

    def _compared(self, kind, data):
        is_number = (kind, len(data)) == (11, 8)
        return kind, float(int.from_bytes(data, "little")) if is_number else data


class KeyAsPattern(Incremental):
    """Takes brackets in the name of a stale key for a pattern, which then matches nothing."""

    def _remove_key(self, node, key):
        name = key.rpartition("\\")[2]
        if fnmatchcase(name, name):
            self.delete_key(node, key)


class NameAsPattern(Incremental):
    """Takes * and ? in the name of a stale value for wildcards."""

    def _remove_value(self, node, key, name):
        for other in self.read_key(node, key):
            if fnmatchcase(other, name.replace("[", "[[]")):
                self.delete_value(node, key, other)


class NumbersAsPositions(Incremental):
    """If data leaves one name and arrives under a number, the next new number is lost."""

    def _restore_values(self, node, key, old, new):
        super()._restore_values(node, key, old, new)
        gone = [value for name, value in old.items() if name not in new]
        added = [name for name in new if name not in old and name.isdecimal()]
        if len(added) > 1 and new[added[0]] in gone:
            self.delete_value(node, key, added[1])


class StalePositions(Incremental):
    """Deletes the items of a list from the start, although each deletion shifts the later ones."""

    def _edited(self, old, new):
        edits = [own for own in SequenceMatcher(None, old, new).get_opcodes() if own[0] != "equal"]
        if any(tag != "delete" for tag, *_ in edits):
            return new
        for _, begin, end, _, _ in edits:
            del old[begin:end]
        return old


class PositionsAsText(Incremental):
    """Appends to a list in the text order of the positions, so 10 comes before 9 and is lost."""

    def _edited(self, old, new):
        if new[: len(old)] != old:
            return new
        for position in sorted(range(len(old), len(new)), key=str):
            if position <= len(old):
                old.insert(position, new[position])
        return old


def _items(data):
    return data.decode("utf-16-le", "backslashreplace").split("\0")
