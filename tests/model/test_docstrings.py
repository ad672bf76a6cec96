"""Tests that the public names of the model have docstrings with examples."""

import inspect
from dataclasses import is_dataclass
from enum import Enum
from importlib import import_module
from types import ModuleType

import pytest
from msgspec import Struct

PACKAGES = [
    "clusckpt",
    "clusckpt_model.buffers",
    "clusckpt.oracle",
    "clusckpt_model.key_filters",
    "clusckpt_model.registry",
    "clusckpt_model.rules",
    "clusckpt_model.steps",
    "clusckpt_model.steps.codes",
    "tests.support.model.waits.wait_graph",
]
MODULES = [
    "clusckpt_model.backups",
    "clusckpt_model.blocking",
    "clusckpt_model.containers",
    "clusckpt.examples",
    "clusckpt_model.state",
    "clusckpt_model.names",
    "clusckpt.oracle.evidence",
    "clusckpt_model.initial",
]


def public_names(module: ModuleType) -> list[str]:
    """Return the names that a package exports, or the functions and classes a module defines."""
    if hasattr(module, "__all__"):
        return list(module.__all__)
    return [
        name
        for name, entry in vars(module).items()
        if not name.startswith("_") and getattr(entry, "__module__", None) == module.__name__
    ]


def is_documented(module: ModuleType, name: str) -> bool:
    """Return whether a name has a docstring and an example, either its own or its package's.

    Dataclasses, enumerations, exceptions and constants need no example.
    """
    entry = getattr(module, name)
    text = inspect.getdoc(entry) or ""
    if inspect.isclass(entry):
        plain = is_dataclass(entry) or issubclass(entry, Enum | Exception | Struct)
        return bool(text) and (plain or ">>> " in text)
    if not callable(entry) or (not hasattr(entry, "__wrapped__") and not inspect.isfunction(entry)):
        return True
    return bool(text) and (">>> " in text or in_example(module, name))


def in_example(module: ModuleType, name: str) -> bool:
    """Whether the docstring of a package calls a function of that name."""
    lines = (inspect.getdoc(module) or "").splitlines()
    return any(line.startswith(">>> ") and f"{name}(" in line for line in lines)


@pytest.mark.parametrize("path", PACKAGES + MODULES)
def test_public_names_are_documented(path: str) -> None:
    module = import_module(path)

    assert [name for name in public_names(module) if not is_documented(module, name)] == []


def test_missing_docstring_or_example_is_detected() -> None:
    module = ModuleType("made_up", "An example of another function.\n\n>>> shown()\n")

    def shown() -> None:
        """Do something."""

    def omitted() -> None:
        """Do something else."""

    for function in (shown, omitted):
        function.__module__ = module.__name__
        setattr(module, function.__name__, function)

    assert [name for name in public_names(module) if not is_documented(module, name)] == ["omitted"]
