"""`help()` describes every argument of the public API, and has examples that a user can paste."""

import ast
import doctest
import inspect
import pydoc
import re
from enum import Enum
from importlib import import_module

import pytest

from tests.support.project.public_names import MODULES, public_names

NEVER_CONSTRUCTED = {
    "CheckpointSystem": ("set_value", "read_key", "online", "offline", "move"),
    "ClusterState": ("registry", "stored_copy", "resource_state", "owner"),
    "Outcome": (),
    "Query": (),
    "QueryResult": (),
    "Report": (),
    "Rulebook": (),
    "State": (),
}
"""The classes that users only receive or implement, with their public methods."""

FOR_THE_PLUGIN = "CheckpointOracle.note_reported"


def is_function_or_class(member):
    if inspect.isclass(member):
        return not issubclass(member, BaseException | Enum)
    return inspect.isfunction(member)


PUBLIC = {
    name: getattr(module, name)
    for module in map(import_module, MODULES)
    for name in public_names(module)
    if is_function_or_class(getattr(module, name))
}
CALLED = {name: member for name, member in PUBLIC.items() if name not in NEVER_CONSTRUCTED}
WITH_EXAMPLE = CALLED | {"watch": PUBLIC["CheckpointOracle"].watch}


def described(member, heading="Args"):
    """Return the names that have a description under a heading. A mere mention is not enough."""
    sections = re.findall(
        rf"^{heading}:\n((?:    .*\n?)+)", inspect.getdoc(member) or "", re.MULTILINE
    )
    entries = re.findall(r"^    (\w[\w, ]*): \S", "".join(sections), re.MULTILINE)
    return {name for entry in entries for name in entry.split(", ")}


def parameters(member):
    return set(inspect.signature(member).parameters) - {"self"}


def public_methods(owner):
    for name in NEVER_CONSTRUCTED.get(owner.__name__, dir(owner)):
        method = getattr(owner, name, None)
        is_ours = inspect.isroutine(method) and str(getattr(method, "__module__", "")).startswith(
            "clusckpt"
        )
        if is_ours and not name.startswith("_") and method.__qualname__ != FOR_THE_PLUGIN:
            yield method


@pytest.mark.parametrize("name", CALLED)
def test_every_parameter_and_the_result_are_described(name):
    member = CALLED[name]

    assert described(member) == parameters(member)
    if inspect.isfunction(member):
        assert re.search(r"\A.*\b[Rr]eturn\b|\nReturns:\n", inspect.getdoc(member))


@pytest.mark.parametrize("owner", list(filter(inspect.isclass, PUBLIC.values())))
def test_every_parameter_of_a_method_is_described(owner):
    shared = set().union(*(described(base, "Arguments of the methods") for base in owner.__mro__))

    for method in public_methods(owner):
        assert parameters(method) <= shared | described(method), method.__name__


def test_a_parameter_that_is_only_mentioned_is_not_described():
    def function(first, second):  # noqa: D417 - the mistake
        """Use `second`.

        Args:
            first: it comes before the
                second: which has no entry.
        """

    assert parameters(function) - described(function) == {"second"}


def assert_public_imports(source):
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            assert not any(alias.name.startswith("clusckpt") for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module.startswith("clusckpt"):
            if node.module.startswith("clusckpt_spec.formats"):
                continue
            assert node.module in MODULES
            imported = {alias.name for alias in node.names}
            assert imported <= set(public_names(import_module(node.module)))


@pytest.mark.long(keep=["typed", "dimension", "review", "Logger"])
@pytest.mark.parametrize("name", WITH_EXAMPLE)
def test_the_example_runs_in_an_empty_folder_with_public_names_only(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    test = doctest.DocTestParser().get_doctest(WITH_EXAMPLE[name].__doc__, {}, name, None, None)
    source = "".join(example.source for example in test.examples)
    test.globs["__name__"] = "__main__"

    assert name in source
    assert_public_imports(source)
    assert doctest.DocTestRunner(verbose=False).run(test).failed == 0


@pytest.mark.parametrize("name", PUBLIC)
def test_no_signature_is_longer_than_1000_characters(name):
    text = pydoc.render_doc(PUBLIC[name], renderer=pydoc.plaintext)

    assert max(map(len, text.splitlines())) <= 1000
