"""Ordinary `winreg` code that saves and restores a tree. It knows nothing of clusckpt."""

import winreg
from contextlib import suppress

HKLM = winreg.HKEY_LOCAL_MACHINE


def save(path):
    with winreg.OpenKey(HKLM, path) as key:
        subkeys, values, _ = winreg.QueryInfoKey(key)
        tree = {path: [winreg.EnumValue(key, index) for index in range(values)]}
        for index in range(subkeys):
            tree |= save(f"{path}\\{winreg.EnumKey(key, index)}")
    return tree


def load(root, tree):
    with suppress(FileNotFoundError):
        for path in reversed(save(root)):
            winreg.DeleteKey(HKLM, path)
    for path, values in tree.items():
        with winreg.CreateKey(HKLM, path) as key:
            for name, data, kind in values:
                winreg.SetValueEx(key, name, 0, kind, data)
