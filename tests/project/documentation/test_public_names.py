"""`docs/reference/library.md` lists every public name, and no other."""

import inspect
import re
import typing
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules

import pytest

import clusckpt_spec.formats
from tests.support.project.public_names import MODULES, public_names

pytest_plugins = ["pytester"]

REPOSITORY = Path(__file__).resolve().parents[3]
PAGE = (REPOSITORY / "docs" / "reference" / "library.md").read_text(encoding="utf-8")
HEADING = re.compile(r"^##+ `([\w.]+)`$", re.MULTILINE)
TABLE = re.compile(r"^\| (?:Names|Module) \|.*\n.*\n((?:\|.*\n)+)", re.MULTILINE)


def rows(module):
    """Return the names in each cell of the table in a module's section."""
    parts = HEADING.split(PAGE)
    (table,) = TABLE.findall(parts[parts.index(module) + 1])
    return [
        [re.findall(r"`(\w+)`", cell) for cell in line.split("|")[1:3]]
        for line in table.splitlines()
    ]


@pytest.mark.parametrize("module", MODULES)
def test_every_public_name_is_listed(module):
    listed = [name for names, _ in rows(module) for name in names]

    assert sorted(listed) == public_names(import_module(module))


def test_every_format_module_is_listed_with_names_that_it_defines():
    listed = {module: names for (module,), names in rows("clusckpt_spec.formats")}

    assert set(listed) == {module.name for module in iter_modules(clusckpt_spec.formats.__path__)}
    for module, names in listed.items():
        assert set(names) <= set(public_names(import_module(f"clusckpt_spec.formats.{module}")))


@pytest.mark.parametrize("module", MODULES)
def test_the_signature_and_the_type_hints_of_every_public_name_can_be_read(module):
    imported = import_module(module)
    for name in public_names(imported):
        found = getattr(imported, name)
        members = inspect.getmembers(found, inspect.isfunction) if inspect.isclass(found) else []
        ours = [
            method
            for method_name, method in members
            if not method_name.startswith("_") and method.__module__.startswith("clusckpt")
        ]
        for item in filter(callable, [found, *ours]):
            assert isinstance(inspect.signature(item), inspect.Signature)
            assert isinstance(typing.get_type_hints(item), dict)


def test_no_other_module_is_listed():
    assert sorted(HEADING.findall(PAGE)) == sorted([*MODULES, "clusckpt_spec.formats"])


def test_every_fixture_marker_and_option_is_listed(pytester: pytest.Pytester) -> None:
    output = "\n".join(
        pytester.runpytest_inprocess(flag).stdout.str()
        for flag in ("--fixtures", "--markers", "--help")
    )
    names = set(re.findall(r"(?:--)?\b(?:checkpoint|clusckpt)[-_][a-z][\w-]+", output))

    assert names == {
        "--clusckpt-assume-failures",
        "--clusckpt-fail-undecided",
        "--clusckpt-strict",
        "clusckpt_strict",
        "clusckpt_assume_failures",
        "clusckpt_fail_undecided",
        "checkpoint_cluster",
        "checkpoint_oracle",
        "checkpoint_untested",
        "clusckpt_reading",
        "--clusckpt-reading",
    }
    assert [name for name in names if name not in PAGE] == []
