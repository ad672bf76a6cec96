"""Execute a file of queries, and account for every query in it."""

import ast
import inspect
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from itertools import count
from pathlib import Path
from typing import Any, Final

from clusckpt.files.syntax.source_text import (
    blaming_encoding,
    decode,
    read_source,
    reject_lost_characters,
)
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.importing import FOLDER, MODULE_NAME, importing_beside
from clusckpt_proofs.queries.mistakes import located, reject
from clusckpt_proofs.queries.query import Query, as_query
from clusckpt_spec.system.solver import using_main_context
from clusckpt_spec.system.step_property import DECLARED, StepProperty

_STATE_NAMES: Final = ("s", "state", "before")


@using_main_context()
def load_queries(path: str | Path) -> list[Query]:
    """Execute a Python file and return its queries, with distinct names.

    A function that looks like a query but is neither decorated nor used is returned too, as a query
    whose verdict is always `unknown`.

    Args:
        path: a file with functions that have `@invariant`, `@reachable` or `@step_property`.

    Raises:
        UnusableInput: if it cannot be read, raises an exception, or has no query.

    Examples:
        >>> from pathlib import Path
        >>> from tempfile import TemporaryDirectory
        >>> from clusckpt_proofs.queries import load_queries
        >>> source = '''
        ... from clusckpt_proofs.queries import invariant
        ... @invariant(n="node")
        ... def never_down(s, n):
        ...     return s.up(n)
        ... '''
        >>> with TemporaryDirectory() as folder:
        ...     path = Path(folder, "questions.py")
        ...     _ = path.write_text(source)
        ...     print([query.name for query in load_queries(path)])
        ['never_down']
    """
    source = read_source(path)
    text = decode(source)
    with blaming_encoding(source), located(str(path), None):
        tree = ast.parse(text, str(path))
    reject_lost_characters(ast.dump(tree), text, path)
    with located(str(path), None):
        # Dataclasses look the module up, and a traceback needs its loader.
        spec = ModuleSpec(MODULE_NAME, SourceFileLoader(MODULE_NAME, str(path)))
        module = sys.modules[MODULE_NAME] = module_from_spec(spec)
        names = vars(module)
        names |= {"__file__": str(path), FOLDER: str(Path(path).resolve().parent)}
        declared = _Declarations(names)
        token = DECLARED.set(declared)
        try:
            with importing_beside(names):
                exec(compile(tree, str(path), "exec"), names)  # noqa: S102 - as documented
        finally:
            DECLARED.reset(token)
        imported = {
            id(value): value
            for value in names.values()
            if isinstance(value, Query | StepProperty)
            and not any(value is other for other in declared)
        }
        queries = [as_query(value) for value in (*imported.values(), *declared)]
        if not queries:
            reject(
                "no query found",
                "decorate a function with @invariant, @reachable or @step_property from "
                "clusckpt_proofs.queries",
            )
        defined = Counter(node.name for node in tree.body if isinstance(node, ast.FunctionDef))
        if twice := [query.name for query in queries if defined[query.name] > 1]:
            reject(f"{twice[0]} is defined twice", "rename one of them")
        forgotten = [
            Query(lambda _: None, label=name, undecorated_at=f"{path}:{line}")
            for name, line in _undecorated(tree)
        ]
        return list(_with_distinct_names([*queries, *forgotten]))


class _Declarations(list[Any]):
    """The queries that a file declares itself."""

    def __init__(self, names: dict[str, Any]) -> None:
        super().__init__()
        self._names = names

    def append(self, declared: Any) -> None:  # noqa: ANN401 - the type of DECLARED
        frame = inspect.currentframe()
        while frame and frame.f_code.co_name != "<module>":
            frame = frame.f_back
        # A query of an imported module is checked only if the file imports it by name.
        if frame and frame.f_globals is not self._names and frame.f_globals.get("__spec__"):
            return
        super().append(declared)


def _undecorated(tree: ast.Module) -> Iterator[tuple[str, int]]:
    """Yield the name and line of each function of a state that nothing decorates or uses."""
    uses = _uses(tree)
    classes = (node for node in ast.walk(tree) if isinstance(node, ast.ClassDef))
    methods = {*node.body for node in classes}  # Python may call them unnamed
    for node in (node for node in ast.walk(tree) if node not in methods):
        function: ast.FunctionDef | ast.Lambda
        match node:
            case ast.FunctionDef(name=name, decorator_list=[]):
                function = node
            case ast.Assign(targets=[ast.Name(name)], value=ast.Lambda() as function):
                pass
            case _:
                continue
        parameters = [each.arg for each in (*function.args.posonlyargs, *function.args.args)]
        reads_state = any(
            isinstance(part, ast.Attribute)
            and part.attr in SYMBOLS
            and ast.unparse(part.value) in parameters
            for part in ast.walk(function)
        )
        takes_state = bool(parameters) and parameters[0] in _STATE_NAMES
        if (reads_state or takes_state) and uses[name] == _uses(function)[name]:
            yield name, function.lineno


def _uses(tree: ast.AST) -> Counter[str]:
    # `s.stored(r, p)` is not a use of a function named `stored`.
    return Counter(
        node.id if isinstance(node, ast.Name) else node.attr
        for node in ast.walk(tree)
        if (isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load))
        or (isinstance(node, ast.Attribute) and node.attr not in SYMBOLS)
    )


def _with_distinct_names(queries: list[Query]) -> Iterator[Query]:
    times = Counter(query.name for query in queries)
    taken = set(times)
    for query in queries:
        if times[query.name] == 1:
            yield query
            continue
        numbered = (f"{query.name}_{number}" for number in count(1))
        label = next(name for name in numbered if name not in taken)
        taken.add(label)
        yield replace(query, label=label)
