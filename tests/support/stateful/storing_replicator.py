"""A replicator whose store confuses two names, decodes the user's data, or skips a save."""

import base64
import bz2
import gzip
import json
import lzma
import pickletools
import re
import zlib
from contextlib import suppress
from copy import deepcopy

from clusckpt import Copier
from tests.support.route_matrix.cluster import Cluster


def _path_with(joiner):
    return lambda resource, root: (resource, joiner.join(root))


def _unpickled(data):
    """Parse the stream without running it."""
    return next(item for _, item, _ in pickletools.genops(data) if isinstance(item, bytes))


FILES = {
    "root_with_underscores": _path_with("_"),
    "root_with_slashes": _path_with("/"),
    "root_with_dots": _path_with("."),
    "root_half_escaped": _path_with("%5C"),
    "root_by_last_name": lambda resource, root: (resource, root[-1]),
    "resource_without_spaces": lambda resource, root: (resource.replace(" ", "_"), root),
    "resource_without_slashes": lambda resource, root: (resource.replace("/", "-"), root),
}
"""The name of the file for a stored copy."""

ROWS = {
    "key_with_hyphens": lambda path, name: ("-".join(path), name),
    "key_half_escaped": lambda path, name: ("%5C".join(path), name),
    "key_joined_to_name": lambda path, name: "\\".join((*path, name)),
    "key_and_name_with_colon": lambda path, name: "\\".join(path) + f":{name}",
    "name_with_underscores": lambda path, name: (path, name.replace("\\", "_")),
}
"""The name of the row for a value."""

DECODERS = {
    "gzip": gzip.decompress,
    "zlib": zlib.decompress,
    "bzip2": bz2.decompress,
    "xz": lzma.decompress,
    "base64": lambda data: base64.b64decode(re.fullmatch(b"base64:(.+)", data)[1]),
    "json": lambda data: bytes.fromhex(json.loads(data)["hex"]),
    "pickle": lambda data: _unpickled(re.fullmatch(b"\x80\x04.+", data)[0]),
    "byte_order_mark": lambda data: re.fullmatch(b"\xef\xbb\xbf(.+)", data)[1],
}
"""What the store does with binary data that is in one of its own encodings."""

BUGS = (*FILES, *ROWS, *DECODERS, "stop_skips_known_tree")
VARIANTS = ()


class Replicator(Cluster):
    """Correct, unless `bug` names one of `BUGS`."""

    def __init__(self, cluster, registry, bug=""):
        """Take the first copies."""
        self.bug, self.saved, self.is_stopping = bug, {}, False
        super().__init__(cluster, registry)

    def offline(self, resource):
        """Unlike a move, this request remembers the trees that it has saved."""
        self.is_stopping = True
        super().offline(resource)
        self.is_stopping = False

    def _capture(self, resource, root):
        place = resource.name, root
        if self.bug == "stop_skips_known_tree" and self.is_stopping:
            saved = self.saved.setdefault(place, [])
            saved.append(deepcopy(self._subtree(self._host(resource), root)))
            if saved[-3:-2] == saved[-1:]:
                return
        super()._capture(resource, root)
        if not (tree := self.copies.get(place)):
            return
        if file := FILES.get(self.bug):
            for other in [other for other in self.copies if file(*other) == file(*place)]:
                self.copies[other] = {other[1] + p[len(root) :]: key for p, key in tree.items()}
        rows = {}
        for path, key in tree.items() if self.bug in ROWS or self.bug in DECODERS else ():
            for folded, (name, value) in key.values.items():
                row = ROWS.get(self.bug, lambda *both: both)(path, folded)
                key.values[folded] = name, rows.setdefault(row, self._decoded(value))

    def _decoded(self, value):
        kind, data = Copier.to_bytes(value)
        with suppress(Exception):  # The data is in no such encoding.
            if kind == 3:
                return Copier.from_bytes(kind, DECODERS[self.bug](data))
        return value
