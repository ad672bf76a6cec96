"""Enumerate and sample the mutants of a folder of Python files.

A mutant is one small change made by a mutmut operator, such as a different number, `and` in place
of `or`, or an omitted argument. Type annotations and docstrings are not mutated, because they are
never executed.
"""

import difflib
import re
import shutil
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import libcst as cst
from mutmut.mutation.mutators import mutation_operators

_CONFIGURATION = Path(__file__).resolve().parents[3] / "pyproject.toml"


@dataclass(frozen=True, slots=True)
class Mutant:
    """The identity of a mutant: its file, its enclosing function or class, and its diff.

    The line number is not compared, so the identity is stable when lines move.
    """

    file: str
    place: str
    diff: str
    line: int = field(default=0, compare=False)

    def __str__(self) -> str:
        where = f"{self.file}:{self.line}" if self.line else self.file
        return f"{where} {self.place}".rstrip() + f"\n{self.diff}"


def parse_mutant(text: str) -> Mutant:
    r"""Parse a mutant from its printed form, without a line number.

    >>> parse_mutant("names.py fold\n-    return 0\n+    return 1\n")
    Mutant(file='names.py', place='fold', diff='-    return 0\n+    return 1', line=0)
    """
    where, _, diff = text.partition("\n")
    file, _, place = where.partition(" ")
    return Mutant(file, place, diff.removesuffix("\n"))


@dataclass(frozen=True, slots=True)
class Mutation:
    """A candidate mutation: a node in a module's statement, and its replacement.

    `number` distinguishes identical mutations within one statement.
    """

    file: str
    module: cst.Module
    at: int
    part: cst.CSTNode
    changed: cst.CSTNode
    number: int

    @property
    def place(self) -> str:
        """The enclosing function or class, or "" at module level."""
        statement = self.module.body[self.at]
        return statement.name.value if isinstance(statement, cst.FunctionDef | cst.ClassDef) else ""

    def source(self) -> str:
        """Return the text of the mutated file."""
        body: list[Any] = [*self.module.body]
        body[self.at] = body[self.at].deep_replace(self.part, self.changed)
        return self.module.with_changes(body=body).code

    def mutant(self) -> Mutant:
        """Return the identity of the mutant."""
        before, after = self.module.code.splitlines(), self.source().splitlines()
        _, _, first, *lines = difflib.unified_diff(before, after, n=0, lineterm="")
        changed = "\n".join(line for line in lines if not line.startswith("@@"))
        return Mutant(self.file, self.place, changed, int(re.findall(r"\d+", first)[0]))


def possible_mutations(folder: Path, without: Iterable[str] = ()) -> Iterator[Mutation]:
    """Yield every candidate mutation of the files in a folder, except those in `without`."""
    for path in sorted(folder.glob("*.py")):
        if path.name not in without:
            module = cst.parse_module(path.read_text(encoding="utf-8"))
            for at, statement in enumerate(module.body):
                yield from _in_statement(path.name, module, at, statement)


def _in_statement(
    file: str, module: cst.Module, at: int, statement: cst.CSTNode
) -> Iterator[Mutation]:
    finder = _Finder()
    statement.visit(finder)
    alike: Counter[tuple[str, str]] = Counter()
    for part, changed in finder.found:
        texts = module.code_for_node(part), module.code_for_node(changed)
        yield Mutation(file, module, at, part, changed, alike[texts])
        alike[texts] += 1


class _Finder(cst.CSTVisitor):
    """Collects the candidate mutations in a statement. mutmut itself skips docstrings."""

    def __init__(self) -> None:
        super().__init__()
        self.found: list[tuple[cst.CSTNode, cst.CSTNode]] = []

    def on_visit(self, node: cst.CSTNode) -> bool:
        if isinstance(node, cst.Annotation):
            return False
        for kind, _, changes in mutation_operators:
            if isinstance(node, kind):
                self.found += [(node, changed) for changed in changes(node)]
        return True


def sample_mutations(
    folder: Path, mutants: Iterable[Mutation], number: int, seed: int
) -> list[Mutation]:
    """Return a random sample of the mutants that pass the type checker.

    The others mostly crash before they give a wrong result, and a developer who runs a type checker
    would not make those mistakes.

    Each mutant is ranked by its own hash, so editing one function does not change which mutants are
    sampled from the others, and their recorded results stay valid.
    """
    left = sorted(mutants, key=lambda mutation: _rank(mutation, seed))
    found: list[Mutation] = []
    while left and len(found) < number:
        found += well_typed(folder, left[: 3 * number])
        del left[: 3 * number]
    return found[:number]


def _rank(mutation: Mutation, seed: int) -> bytes:
    texts = (
        mutation.module.code_for_node(mutation.part),
        mutation.module.code_for_node(mutation.changed),
    )
    return sha256(
        repr((seed, mutation.file, mutation.place, *texts, mutation.number)).encode()
    ).digest()


def well_typed(folder: Path, mutants: Sequence[Mutation]) -> list[Mutation]:
    """Return the mutants that pass mypy with this project's configuration.

    mypy runs once, on a copy of the folder with each mutant added as a separate module.

    Raises:
        ValueError: if mypy fails to run.
    """
    modules = [f"{Path(mutation.file).stem}_{number}" for number, mutation in enumerate(mutants)]
    with TemporaryDirectory() as directory:
        package = Path(shutil.copytree(folder, Path(directory, folder.name)))
        for module, mutation in zip(modules, mutants, strict=True):
            (package / f"{module}.py").write_text(mutation.source(), encoding="utf-8")
        options = ["--config-file", str(_CONFIGURATION), "--no-error-summary", "--no-pretty"]
        result = subprocess.run(  # noqa: S603 - the type checker is our own
            [sys.executable, "-m", "mypy", *options, folder.name],
            cwd=directory,
            capture_output=True,
            text=True,
            check=False,
        )
    if result.returncode not in {0, 1}:
        message = f"mypy failed: {result.stdout}{result.stderr}"
        raise ValueError(message)
    refused = {Path(line.partition(":")[0]).stem for line in result.stdout.splitlines()}
    return [
        mutation for module, mutation in zip(modules, mutants, strict=True) if module not in refused
    ]
