"""A private Samba registry in a folder. It needs no server, no network and no root."""

import re
import struct
import subprocess

FOLDERS = ["private dir", "state directory", "cache directory", "lock directory", "pid directory"]


def fold(name):
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def quote(name):
    return '"' + re.sub(r'["\\]', r"\\\g<0>", name) + '"' if name else "@"


def encode(kind, data):
    """Return a value's type and data in the syntax of a .reg file."""
    rows = [data[start : start + 24].hex(",") for start in range(0, len(data), 24)]
    return f"hex({kind:x}):" + ",\\\n  ".join(rows)


def unescape(text):
    return re.sub(rb"\\(..)", lambda match: bytes([int(match[1], 16)]), text)


def decode_values(record):
    """Yield the values of a database record: a count, then name, type, size and data of each."""
    record = record[4:]
    while record:
        name, _, record = record.partition(b"\0")
        kind, size = struct.unpack_from("<II", record)
        data, record = record[8 : 8 + size], record[8 + size :]
        yield name.decode(errors="replace"), (kind, data)


class Registry:
    def __init__(self, folder):
        self.folder = folder
        folder.mkdir()
        settings = ["[global]", "interfaces = lo", *(f"{name} = {folder}" for name in FOLDERS)]
        (folder / "smb.conf").write_text("\n".join(settings) + "\n")
        self.pending = ["[HKLM\\Software]"]
        self.records = None

    def run_net(self, *arguments):
        command = ["net", "--configfile", self.folder / "smb.conf", "registry", "--", *arguments]
        subprocess.run(command, stdout=subprocess.DEVNULL, check=False)

    def load(self, text):
        """Import .reg text. If that fails, the tree stays as it was, which the test then sees."""
        self.flush()
        file, self.records = self.folder / "import.reg", None
        # Samba ignores the last line of a file, so the file ends with an empty one.
        file.write_bytes(b"Windows Registry Editor Version 5.00\n\n" + text + b"\n\n")
        self.run_net("import", file)

    def create_key(self, key):
        self.pending.append(f"[HKLM\\{key}]")

    def set_value(self, key, name, kind, data):
        """Set a value. Samba ignores a change of the type alone, so other data is written first."""
        self.create_key(key)
        self.pending += (
            f'{quote(name)}="about to be replaced"',
            f"{quote(name)}={encode(kind, data)}",
        )

    def flush(self):
        """Make the pending writes. One `net` for all of them is much faster than one for each."""
        if self.pending:
            lines, self.pending = self.pending, []
            self.load("\n".join(lines).encode())

    def export(self, root):
        """Return the .reg text of a tree without its first line."""
        self.flush()
        file = self.folder / "export.reg"
        file.unlink(missing_ok=True)
        self.run_net("export", f"HKLM\\{root}", file)
        return file.read_bytes().partition(b"\n")[2]

    def read(self, key):
        """Read values straight from the database, so that `export` does not check itself."""
        self.flush()
        if self.records is None:
            dump = subprocess.check_output(["tdbdump", self.folder / "registry.tdb"])
            pairs = re.findall(rb'key\(\d+\) = "(.*)\\00"\ndata\(\d+\) = "(.*)"', dump)
            self.records = {fold(unescape(k).decode(errors="replace")): data for k, data in pairs}
        path = f"HKLM\\{fold(key)}"
        values = dict(decode_values(unescape(self.records.get(f"SAMBA_REGVAL\\{path}", b""))))
        return values if path in self.records else None

    def subkeys(self, key):
        """A key's record has a count, and then the names."""
        self.read(key)
        names = unescape(self.records[f"HKLM\\{fold(key)}"])[4:]
        return names.decode(errors="replace").split("\0")[:-1]
