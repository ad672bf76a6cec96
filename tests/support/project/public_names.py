"""The modules and names that users may rely on."""

import ast
from pathlib import Path
from types import ModuleType

MODULES = [
    "clusckpt",
    "clusckpt.examples",
    "clusckpt.files.errors",
    "clusckpt.logger",
    "clusckpt.pytest_plugin",
    "clusckpt.stateful",
    "clusckpt_proofs.queries",
    "clusckpt_spec.readings",
]


def public_names(module: ModuleType) -> list[str]:
    """Return `__all__`, or else every name that the module defines without an underscore."""
    if hasattr(module, "__all__"):
        return sorted(module.__all__)
    names = []
    for node in ast.parse(Path(str(module.__file__)).read_text(encoding="utf-8")).body:
        match node:
            case ast.ClassDef(name=name) | ast.FunctionDef(name=name):
                names.append(name)
            case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
                names.append(name)
    return sorted(name for name in names if not name.startswith("_"))
