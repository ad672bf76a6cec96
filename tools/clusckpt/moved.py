"""Import aliases that keep the released names of moved modules working."""

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import InspectLoader, MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from types import CodeType, ModuleType
from typing import Final

MOVED: Final = {
    "clusckpt.core": "clusckpt_model",
    "clusckpt.parties": "clusckpt.testkit.systems",
    "clusckpt.predictions": "clusckpt.testkit.predictions",
    "clusckpt.pytest_plugin.clusters": "clusckpt.testkit.systems.small_cluster",
}
"""The current name of each moved module, by its old name. Submodules move with their package."""


class _AliasFinder(MetaPathFinder):
    """An import hook that resolves the old module names in `MOVED`."""

    def find_spec(
        self, fullname: str, _path: Sequence[str] | None, _target: ModuleType | None = None
    ) -> ModuleSpec | None:
        old = next((name for name in MOVED if f"{fullname}.".startswith(f"{name}.")), None)
        real = find_spec(MOVED[old] + fullname.removeprefix(old)) if old else None
        if real is None:
            return None
        is_package = real.submodule_search_locations is not None
        return ModuleSpec(fullname, _AliasLoader(real), origin=real.origin, is_package=is_package)


class _AliasLoader(InspectLoader):
    """A loader that returns the moved module itself, so that both names refer to one object."""

    def __init__(self, real: ModuleSpec) -> None:
        self._real = real

    def create_module(self, _spec: ModuleSpec) -> ModuleType:
        return import_module(self._real.name)

    def exec_module(self, module: ModuleType) -> None:
        module.__spec__ = self._real  # importlib overwrote it with the alias's spec

    def get_code(self, _fullname: str) -> CodeType | None:
        """Return the code object that `python -m` runs."""
        loader = self._real.loader
        return loader.get_code(self._real.name) if isinstance(loader, InspectLoader) else None

    def get_source(self, _fullname: str) -> str | None:
        loader = self._real.loader
        return loader.get_source(self._real.name) if isinstance(loader, InspectLoader) else None


def keep_old_names() -> None:
    """Install the hook, so that `import` and `python -m` accept the old module names."""
    if not any(isinstance(finder, _AliasFinder) for finder in sys.meta_path):
        sys.meta_path.insert(0, _AliasFinder())
