"""Tests with many writes, as lists of method names and arguments, and classes to run them on."""

from clusckpt import MemoryCopier

ROOT = "Software\\Acme"
ONLINE, MOVE = ("online", "SQL"), ("move", "G", "N2")


class Correct(MemoryCopier):
    """Copies whole trees."""

    def capture(self, node, root):
        """Read the tree."""
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        """Replace the tree."""
        self.delete_key(node, root)
        self.write_tree(node, copy)


class KeepsFirstCopy(Correct):
    """Loses every write."""

    saved = None

    def capture(self, node, root):
        """Return the first copy."""
        self.saved = self.saved or super().capture(node, root)
        return self.saved


def _shape(write):
    return lambda count: [ONLINE, *(("set_value", "N1", *write(n)) for n in range(count)), MOVE]


SHAPES = {
    "subkeys": _shape(lambda n: (f"{ROOT}\\Users\\U{n}", "Quota", 1)),
    "values": _shape(lambda n: (ROOT, f"V{n}", 1)),
    "one value": _shape(lambda n: (ROOT, "Port", n + 2)),
}
"""Each returns the calls of a test with some number of writes before one move."""


def run_calls(system, calls):
    """Make the calls."""
    for name, *arguments in calls:
        getattr(system, name)(*arguments)
