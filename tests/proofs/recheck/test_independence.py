"""The re-check does not import the proof engine."""

import ast
import subprocess
import sys
from pathlib import Path

import clusckpt_proofs
from tests.support.samples import matching

PACKAGE = Path(clusckpt_proofs.__file__).resolve().parent
LISTED = """
import sys
import clusckpt_proofs.recheck.__main__, clusckpt_proofs.recheck.coverage
print(*sorted(name for name in sys.modules if name.startswith("clusckpt")), sep="\\n")
"""


def _imported(path: Path) -> set[str]:
    """Return every project module that a file imports, at any nesting level."""
    names: set[str] = set()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            names |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and node.module:
            names.add(node.module)
    return {
        name
        for name in names
        if name.split(".")[0] in ("clusckpt", "clusckpt_model", "clusckpt_proofs")
    }


def _foreign(names: set[str]) -> set[str]:
    """Return the project modules that belong to neither the specification nor the re-check."""
    return {
        name
        for name in names
        if name.split(".")[0] != "clusckpt_spec"
        and name != "clusckpt_proofs"
        and not f"{name}.".startswith("clusckpt_proofs.recheck.")
    }


def test_no_module_imports_the_engine() -> None:
    """The re-check may import only itself and the specification."""
    modules = matching(PACKAGE / "recheck", "*.py")
    imported = {name for path in modules for name in _imported(path)}

    assert len(modules) > 5
    assert _foreign(imported) == set()


def test_import_check_detects_an_engine_import() -> None:
    """The certificate writer imports the engine, so the check must flag it."""
    assert "clusckpt_proofs.engine" in _foreign(_imported(PACKAGE / "certificates.py"))


def test_recheck_loads_no_engine_or_model_module() -> None:
    finished = subprocess.run(  # noqa: S603 - our own command
        [sys.executable, "-c", LISTED], capture_output=True, check=True, text=True, timeout=120
    )
    loaded = set(finished.stdout.split())

    assert "clusckpt_proofs.recheck.checking" in loaded
    assert _foreign(loaded) == set()
