"""A private Samba registry in a folder. It needs no server, no network and no root."""

import re
import struct
import subprocess

TYPES = [
    *("REG_NONE", "REG_SZ", "REG_EXPAND_SZ", "REG_BINARY", "REG_DWORD", "REG_DWORD_BIG_ENDIAN"),
    *("REG_LINK", "REG_MULTI_SZ", "REG_RESOURCE_LIST", "REG_FULL_RESOURCE_DESCRIPTOR"),
    *("REG_RESOURCE_REQUIREMENTS_LIST", "REG_QWORD"),
]
FOLDERS = ["private dir", "state directory", "cache directory", "lock directory", "pid directory"]


def fold(name):
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def overlap(first, second):
    """Return whether one key is the other or is below it."""
    return all(
        a == b for a, b in zip(*(fold(k).split("\\") for k in (first, second)), strict=False)
    )


def quote(name):
    return '"' + re.sub(r'["\\]', r"\\\g<0>", name) + '"' if name else "@"


def encode(value):
    """Return a value's type and data in the syntax of a .reg file."""
    if isinstance(value, int):
        value = {"type": "REG_DWORD", "hex": struct.pack("<I", value).hex()}
    elif isinstance(value, str):
        value = {"type": "REG_SZ", "hex": f"{value}\0".encode("utf-16-le").hex()}
    rows = [bytes.fromhex(row).hex(",") for row in re.findall(".{1,48}", value["hex"])]
    return f"hex({TYPES.index(value['type']):x}):" + ",\\\n  ".join(rows)


def unescape(text):
    return re.sub(rb"\\(..)", lambda match: bytes([int(match[1], 16)]), text)


def decode_values(record):
    """Yield the values of a database record: a count, then name, type, size and data of each."""
    record = record[4:]
    while record:
        name, _, record = record.partition(b"\0")
        kind, size = struct.unpack_from("<II", record)
        data, record = record[8 : 8 + size], record[8 + size :]
        yield fold(name.decode(errors="replace")), {"type": TYPES[kind], "hex": data.hex()}


class Registry:
    def __init__(self, folder, import_options=()):
        self.folder, self.import_options = folder, import_options
        folder.mkdir()
        settings = ["[global]", "interfaces = lo", *(f"{name} = {folder}" for name in FOLDERS)]
        (folder / "smb.conf").write_text("\n".join(settings) + "\n")
        self.pending = ["[HKLM\\Software]"]
        self.exports = {}  # of the trees that have not changed, because `net` is slow to start

    def run_net(self, *arguments):
        """Run `net registry`, and return whether it succeeded."""
        command = ["net", "--configfile", self.folder / "smb.conf", "registry", "--", *arguments]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def require(self, succeeded):
        if not succeeded:
            message = f"net registry could not write to {self.folder}"
            raise RuntimeError(message)

    def load(self, text):
        file = self.folder / "import.reg"
        # Samba ignores the last line of a file, so the file ends with an empty one.
        file.write_bytes(b"Windows Registry Editor Version 5.00\n\n" + text + b"\n\n")
        return self.run_net("import", file, *self.import_options)

    def forget_exports(self, key):
        self.exports = {root: text for root, text in self.exports.items() if not overlap(root, key)}

    def create_key(self, key):
        self.forget_exports(key)
        self.pending.append(f"[HKLM\\{key}]")

    def set_value(self, key, name, value, *, overwrite_first):
        """Set a value. Without `overwrite_first`, Samba ignores a change of the type alone."""
        self.create_key(key)
        if re.search("[\r\n]", name):  # a .reg file cannot express this name
            self.flush()
            self.require(self.run_net("setvalue", f"HKLM\\{key}", name, "sz", value))
            return
        if overwrite_first:
            self.pending.append(f'{quote(name)}="about to be replaced"')
        self.pending.append(f"{quote(name)}={encode(value)}")

    def flush(self):
        """Make the pending writes. One `net` for all of them is much faster than one for each."""
        if self.pending:
            self.require(self.load("\n".join(self.pending).encode()))
            self.pending = []

    def export(self, root):
        """Return the .reg text of a tree without its first line, or None if the key is missing."""
        if root not in self.exports:
            self.flush()
            file = self.folder / "export.reg"
            found = self.run_net("export", f"HKLM\\{root}", file)
            self.exports[root] = file.read_bytes().partition(b"\n")[2] if found else None
        return self.exports[root]

    def restore(self, root, text):
        """Replace a tree with an export. Deleting a missing key would cancel the import."""
        self.flush()
        self.forget_exports(root)
        return self.load(f"[HKLM\\{root}]\n[-HKLM\\{root}]\n".encode() + text)

    def read(self, wanted):
        """Read values straight from the database, so that `export` does not check itself."""
        self.flush()
        dump = subprocess.check_output(["tdbdump", self.folder / "registry.tdb"])
        pairs = re.findall(rb'key\(\d+\) = "(.*)\\00"\ndata\(\d+\) = "(.*)"', dump)
        records = {fold(unescape(key).decode(errors="replace")): data for key, data in pairs}
        seen = {}
        for key, names in wanted.items():
            path = f"HKLM\\{fold(key)}"
            values = dict(decode_values(unescape(records.get(f"SAMBA_REGVAL\\{path}", b""))))
            seen[key] = {n: values.get(fold(n)) for n in names} if path in records else None
        return seen
