"""A private Wine prefix in a temporary folder, whose registry is written and read with `reg`."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = "HKEY_CURRENT_USER\\Nodes"
ESCAPES = {"\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r", "\0": "\\0"}
VALUE = re.compile(r'(?:@|"((?:\\.|[^"\\])*)")=(?:"(.*)"|dword:(.*)|hex(?:\((\w+)\))?:(.*))')


def unescape(text):
    plain = {escape: character for character, escape in ESCAPES.items()}
    return re.sub(r"\\.", lambda found: plain[found[0]], text)


def parse_value(line):
    """Return the name of a value in a .reg file, and its type and data."""
    name, text, number, kind, digits = VALUE.fullmatch(line).groups()
    if text is not None:
        value = 1, f"{unescape(text)}\0".encode("utf-16-le")
    elif number is not None:
        value = 4, bytes.fromhex(number)[::-1]
    else:
        value = int(kind or "3", 16), bytes.fromhex(digits.replace(",", ""))
    return unescape(name or ""), value


class Prefix:
    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory(prefix="clusckpt-wine-")
        self.file, self.pending, self.keys = Path(self.folder.name, "copy.reg"), [], None
        return self

    def __exit__(self, *_):
        self.run("wineserver", "--kill")  # only the server of this prefix
        self.run("wineserver", "--wait")
        self.folder.cleanup()

    def run(self, *command):
        own = {"WINEPREFIX": self.folder.name, "WINEDEBUG": "-all", "LC_ALL": "C.UTF-8"}
        # Without these libraries, Wine downloads nothing and creates no menu entries.
        own["WINEDLLOVERRIDES"] = "mscoree,mshtml,winemenubuilder.exe="
        return subprocess.run(
            command,
            cwd=self.folder.name,
            env=os.environ | own,
            input=b"",
            stdout=sys.stderr,
            check=False,
        ).returncode

    def reg(self, *arguments):
        """Try twice, because Wine sometimes fails on a busy machine. A defect fails both times."""
        if self.run("wine", "reg", *arguments):
            self.run("wine", "reg", *arguments)

    def write(self, text):
        """Queue lines of a .reg file. One import of all of them is much faster than one of each."""
        self.pending.append(text)
        self.keys = None

    def set_value(self, key, name, kind, data):
        quoted = f'"{name.translate(str.maketrans(ESCAPES))}"' if name else "@"
        self.write(f"[{key}]\n{quoted}=hex({kind:x}):{data.hex(',')}")

    def export(self, key):
        """Return the .reg text of a tree, without its first line."""
        if self.pending:
            lines, self.pending = ["Windows Registry Editor Version 5.00", *self.pending, ""], []
            self.file.write_bytes("\n".join(lines).encode("utf-16"))
            self.reg("import", self.file.name)
        self.file.unlink(missing_ok=True)
        self.reg("export", key, self.file.name)
        return self.file.read_bytes().decode("utf-16").partition("\n")[2]

    def read(self, key):
        if self.keys is None:
            self.keys = {}
            for block in filter(None, f"\r\n{self.export(TOP)}".split("\r\n\r\n")):
                name, *lines = block.replace(",\\\r\n", ",").strip("\r\n").split("\r\n")
                self.keys[name[1:-1].lower()] = dict(map(parse_value, lines))
        return self.keys.get(key.lower())

    def subkeys(self, key):
        self.read(key)
        paths = (path.rpartition("\\") for path in self.keys)
        return [name for parent, _, name in paths if parent == key.lower()]
