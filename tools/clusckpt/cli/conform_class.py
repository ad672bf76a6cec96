"""Load the Python class that `clusckpt conform impl.py:MyCluster` names."""

import atexit
import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, redirect_stdout, suppress
from importlib import import_module
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from pathlib import Path
from traceback import extract_tb
from types import ModuleType
from typing import Final, NamedTuple

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import MAX_ADAPTER_CHARACTERS, cut, did_you_mean, quoted
from clusckpt.testkit.systems.objects import ReportingSystem

_FORMS: Final = "FILE.py:CLASS or MODULE:CLASS, with a class that takes (cluster, registry)"


class LoadedClass(NamedTuple):
    """A class as a system under test, and the file of its module."""

    system: ReportingSystem
    file: str


@contextmanager
def loaded_class(command: Sequence[str]) -> Iterator[LoadedClass]:
    """Import a class. Until the block ends, whatever it prints goes to standard error.

    Raises:
        UnusableInput: if it cannot be imported, or calls `sys.exit`.
    """
    name, *arguments = command
    if arguments:
        came = f"the argument {quoted(arguments[0])} after a class"
        raise UnusableInput(name, None, came, _FORMS, "remove it, or put options before --")
    search_path = [*sys.path]
    try:
        with _output_to_stderr():
            yield _load(name)
    except SystemExit as error:  # Its status must not be taken for a verdict.
        raise class_error(name, error) from error
    finally:
        sys.path[:] = search_path


def class_error(name: str, error: BaseException) -> UnusableInput:
    """Describe an exception that the user's code raised outside a program."""
    came = cut(f"{type(error).__name__}: {error}", MAX_ADAPTER_CHARACTERS)
    frame = extract_tb(error.__traceback__)[-1]
    if not frame.filename.startswith("<"):
        came += f" ({Path(frame.filename).name}, line {frame.lineno})"
    return UnusableInput(name, None, came, _FORMS, "check the name, or fix this error")


def _load(name: str) -> LoadedClass:
    source, _, attribute = name.rpartition(":")
    sys.path.insert(0, str(Path.cwd()))
    try:
        module = _import_file(Path(source)) if source.endswith(".py") else import_module(source)
    except Exception as error:
        raise class_error(name, error) from error
    found: object = module
    for part in attribute.split("."):
        found = getattr(found, part, None)
    if not callable(found):
        advice = did_you_mean(attribute, vars(module).keys() - {attribute}, "check the name")
        raise UnusableInput(source, None, f"no class {quoted(attribute)}", _FORMS, advice)
    return LoadedClass(ReportingSystem(found, plain_clusters=True), module.__file__ or "")


def _import_file(path: Path) -> ModuleType:
    """Import a file, which can import its neighbours as a script or a member of a package can."""
    path = path.resolve()
    sys.path.insert(0, str(path.parent))
    packages: list[str] = []
    folder = path.parent
    while folder.name and (folder / "__init__.py").is_file():
        packages.insert(0, folder.name)
        folder = folder.parent
    sys.path.append(str(folder))
    name = ".".join((*packages, path.stem))
    # A file such as `copy.py` must not replace a module that is in use.
    if name in sys.modules:
        name = f"{name}_under_test"
    loader = SourceFileLoader(name, str(path))
    spec = ModuleSpec(name, loader, origin=str(path))
    spec.has_location = True
    module = module_from_spec(spec)
    sys.modules[name] = module
    loader.exec_module(module)
    return module


@contextmanager
def _output_to_stderr() -> Iterator[None]:
    """Redirect the file descriptor too, because a class may start other programs."""
    stream = sys.stdout
    stream.flush()
    original = os.dup(1)
    os.dup2(2, 1)
    try:
        with redirect_stdout(sys.stderr):
            yield
    finally:
        stream.flush()
        os.dup2(original, 1)
        os.close(original)
        # This runs before the exit handlers and destructors of the class.
        atexit.register(_redirect_at_exit)


def _redirect_at_exit() -> None:
    with suppress(OSError, ValueError):
        sys.stdout.flush()
        os.dup2(2, 1)
