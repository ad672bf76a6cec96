"""A replicator whose restore converts one kind of value wrongly, as export formats tend to."""

import html
import os
import re
import unicodedata

from clusckpt import MemoryCopier


def text(kinds, change):
    def convert(name, kind, data):
        if kind in kinds and len(data) % 2 == 0:
            data = change(data.decode("utf-16-le", "surrogatepass")).encode(
                "utf-16-le", "surrogatepass"
            )
        return name, kind, data

    return convert


BUGS = {
    "long_dword": lambda n, k, d: (n, k, d[:4] if k == 4 else d),
    "padded_qword": lambda n, k, d: (n, k, d.ljust(8, b"\0") if k == 11 else d),
    "short_type": lambda n, k, d: (n, k & 0xFFFF, d),
    "line_feed": lambda n, k, d: (n, k, d.split(b"\n")[0] if k == 3 else d),
    "odd_length": lambda n, k, d: (n, k, d[: len(d) // 2 * 2] if k == 1 else d),
    "default_name": lambda n, k, d: ("" if n == "(Default)" else n, k, d),
    "at_name": lambda n, k, d: ("" if n == "@" else n, k, d),
    "normalized_name": lambda n, k, d: (unicodedata.normalize("NFC", n), k, d),
    "expands": text({2}, lambda t: t.replace("%PATH%", os.defpath)),
    "terminates": text({1}, lambda t: t.removesuffix("\0") + "\0"),
    "not_set": text({1}, lambda t: t.replace("(value not set)", "")),
    "entities": text({1}, html.unescape),
    "list_separator": text({7}, lambda t: t.replace("\\0", "\0")),
    "timestamp": text({1}, lambda t: re.sub(r"^(\d{4})-(\d\d)-(\d\d)T", r"\2/\3/\1 ", t)),
    "unquoted_path": text({2}, lambda t: re.sub('^"(.*)"\0', "\\1\0", t)),
}
VARIANTS = ()


def has_line_feed(_key, _name, value):
    return b"\n" in MemoryCopier.to_bytes(value)[1]


class Replicator(MemoryCopier):
    """Correct, unless `bug` names one of `BUGS`."""

    bug = ""

    def __init__(self, cluster, registry, bug=""):
        """The argument overrides the class attribute."""
        self.convert = BUGS.get(bug or self.bug, lambda *row: row)
        super().__init__(cluster, registry)

    def capture(self, node, root):
        """Copy the tree."""
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        """Write the converted values."""
        self.delete_key(node, root)
        for key, values in copy.items():
            rows = (self.convert(name, *self.to_bytes(value)) for name, value in values.items())
            self.write_tree(node, {key: {name: self.from_bytes(*raw) for name, *raw in rows}})


if __name__ == "__main__":
    Replicator.bug, Replicator.excluded_inputs = "line_feed", [has_line_feed]
    Replicator.serve()
