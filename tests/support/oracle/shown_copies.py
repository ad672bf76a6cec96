"""Runs with a planted fault whose lines also show parts of the stored copies.

The value `c` is in a subkey here, so a line can show no more than that this subkey is absent.
`contradictions` compares a report with the lines alone, and shares no code with clusckpt.
"""

import json
import re
from random import Random

from tests.support.oracle.planted_causes import CAUSES, PlantedRun

LOSES, ROLLS_BACK = "copy loses a value", "copy goes back"
FAULTS = (*CAUSES, *[LOSES, ROLLS_BACK] * 3)
NEVER_STORED = "neither captured|no capture stored|did not save the new|a change was not captured"


def _keys(root, tree, names="abc"):
    """Return the keys that show some names of a tree."""
    if tree is None:
        return {root: None}
    values = {name: tree.get(name) for name in names if name != "c"}
    subkey = {f"{root}\\Sub": {"c": tree["c"]} if "c" in tree else None}
    return ({root: values} if values else {}) | (subkey if "c" in names else {})


class RunWithCopies(PlantedRun):
    """`shown[n][resource]` has the values that line n shows in a copy, None if one is absent."""

    def __init__(self, seed, fault):
        """Make the run. The fault is one of `FAULTS`."""
        self.shown, self.stored = {}, {}
        self._eyes = Random(-seed)  # noqa: S311 - seeded
        self._share = self._eyes.choice((0.3, 0.9))
        super().__init__(seed, fault)

    def _log(self, call, **fields):
        super()._log(call, **fields)
        line = len(self.lines)
        self.stored[line] = {name: copies[-1] for name, copies in self.copies.items()}
        self.shown[line] = {
            name: {value: (copy or {}).get(value) for value in self._some_names()}
            for name, copy in self.stored[line].items()
            if self._eyes.random() < self._share
        }
        if self.fault in {LOSES, ROLLS_BACK} and line > 5 and self._eyes.random() < 0.2:
            copies, lost = self.copies["A"], self._eyes.choice("abc")
            rest = {name: value for name, value in copies[-1].items() if name != lost}
            copies.append(rest if self.fault == LOSES else copies[-2:][0])

    def _some_names(self):
        return self._eyes.choice(("a", "b", "c", "c", "ab", "bc", "abc"))

    def text(self):
        """Return the trace, with the subkey and the copies."""
        header, *lines = json.loads(json.dumps(self.lines))
        for number, line in enumerate(lines, 2):
            if line.get("name") == "c":
                line["key"] += "\\Sub"
            seen = line["observed"]
            del seen["exact"]
            for node, trees in seen["registry"].items():
                keys = (_keys(root, tree) for root, tree in trees.items())
                seen["registry"][node] = {key: values for k in keys for key, values in k.items()}
            for name, values in self.shown[number].items():
                root, copy = self.roots[name], self.stored[number][name]
                shown = None if copy is None else _keys(root, copy, values)
                seen.setdefault("stored", {})[name] = {root: shown}
        return "".join(f"{json.dumps(line)}\n" for line in (header, *lines))

    def contradictions(self, text, line, subject, root):
        """Return the sentences of a report that a line refutes. `subject` is a node or resource."""
        (name,) = [name for name in self.roots if self.roots[name] == root]
        is_copy = subject == name
        tree = self.record[line][0].get((subject, root)) or {}
        seen = self.shown[line][name] if is_copy else {value: tree.get(value) for value in "abc"}
        first, *causes = text.split("\n")
        if is_copy:
            is_true = self._confirms_copy(first, line, name)
        else:
            is_true = self.confirms(first, line, subject, root)
        refuted = [cause for cause in causes if self._refutes(cause, line, name, seen)]
        return [first] * (not is_true) + refuted

    def _confirms_copy(self, sentence, line, name):
        seen, root = self.shown[line][name], self.roots[name]
        earlier = int(re.findall(r"line (\d+)", sentence)[-1])
        call = self.lines[earlier - 1]
        for pattern, is_true in {
            "has no stored copy": lambda: self.stored[line][name] is None,
            "copy has no subkey Sub": lambda: seen.get("c", 0) is None,
            "copy has no [ab]": lambda: seen.get(sentence[-2], 0) is None,
            "the tree from before": lambda: any(
                all(tree.get(value) == data for value, data in seen.items())
                for tree in self._online_trees(earlier - 1, root)
            ),
            "lacks the change of": lambda: seen.get(call["name"], call["value"]) != call["value"],
            "differs from what": lambda: any(
                seen.get(value, data) != data for value, data in self.shown[earlier][name].items()
            ),
            "was not online": lambda: self._is_unwatched_write(earlier, seen),
            "in the stored copy, |earlier lines rule out": lambda: True,
        }.items():
            if re.search(pattern, sentence):
                return is_true()
        return False

    def _refutes(self, cause, line, name, seen):
        if found := re.search(r"had (?:Sub\\)?([abc]) = (\d+) at line (\d+)", cause):
            return self.shown[int(found[3])].get(name, {}).get(found[1]) != int(found[2])
        if found := re.search(r"missed the change of line (\d+)", cause):
            return self._was_stored(int(found[1]), line, name)
        missed = [n for value, n in self._last_changes(line, name).items() if value in seen]
        missed = [
            n for n in missed if seen[self.lines[n - 1]["name"]] != self.lines[n - 1]["value"]
        ]
        was_stored = missed and all(self._was_stored(n, line, name) for n in missed)
        return bool(was_stored and re.search(NEVER_STORED, cause))

    def _last_changes(self, line, name):
        """Return, for each value, the last line that has changed it where the resource ran."""
        changes, root = {}, self.roots[name]
        for number, call in enumerate(self.lines[1:line], 2):
            place = self.record[number][1].get(name), root
            if "value" in call and (call["node"], call["key"]) == place:
                old = (self.record[number - 1][0][place] or {}).get(call["name"])
                changes |= {call["name"]: number} if old != call["value"] else {}
        return changes

    def _was_stored(self, write, line, name):
        """Return whether a line before `line` shows the value of a write in the copy."""
        call = self.lines[write - 1]
        shown = (self.shown[number].get(name, {}) for number in range(write, line))
        return any(values.get(call.get("name"), 0) == call.get("value") for values in shown)
