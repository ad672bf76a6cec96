"""Test `settings_backup.py` on the registry of the package fake-winreg."""

import sys
from importlib import import_module

import fake_winreg as winreg
from fake_winreg.domain.memory_backend import InMemoryBackend

from clusckpt import MemoryCopier

if sys.platform == "win32":  # The code under test could find another way to the real registry.
    sys.exit("Run this on Linux or macOS, where there is no registry to damage.")
sys.modules["winreg"] = winreg
tool = import_module("settings_backup")

HKLM = winreg.HKEY_LOCAL_MACHINE
SIZES = {winreg.REG_DWORD: 4, winreg.REG_QWORD: 8}
TEXT = {winreg.REG_SZ, winreg.REG_EXPAND_SZ, winreg.REG_MULTI_SZ}


def decoded(kind, data):
    """Return the type and the Python object that `winreg` uses for raw data."""
    if kind in TEXT:
        text = data.decode("utf-16-le")[:-1]
        return kind, text.split("\0")[:-1] if kind == winreg.REG_MULTI_SZ else text
    return kind, int.from_bytes(data, "little") if kind in SIZES else data


def encoded(data, kind):
    if kind in TEXT:
        text = "".join(f"{item}\0" for item in data) if isinstance(data, list) else data
        return kind, f"{text}\0".encode("utf-16-le")
    return kind, data.to_bytes(SIZES[kind], "little") if kind in SIZES else data or b""


class WinregCopier(MemoryCopier):
    """Each call of the tool gets a new fake registry with the node's tree."""

    excluded_inputs = ("malformed-data", "nuls")  # `winreg` cannot express these

    def show(self, node, root):
        winreg.use_backend(InMemoryBackend())
        for path, values in self.read_tree(node, root).items():
            key = winreg.CreateKey(HKLM, path)
            for name, value in values.items():
                winreg.SetValueEx(key, name, 0, *decoded(*self.to_bytes(value)))

    def capture(self, node, root):
        self.show(node, root)
        return tool.save(root)

    def restore(self, node, root, copy):
        self.show(node, root)
        tool.load(root, copy)
        self.delete_key(node, root)
        paths = [root]
        for path in paths:
            key = winreg.OpenKey(HKLM, path)
            subkeys, values, _ = winreg.QueryInfoKey(key)
            paths += [f"{path}\\{winreg.EnumKey(key, index)}" for index in range(subkeys)]
            rows = (winreg.EnumValue(key, index) for index in range(values))
            self.write_tree(node, {path: {n: self.from_bytes(*encoded(d, k)) for n, d, k in rows}})


if __name__ == "__main__":
    WinregCopier.serve()
