"""Record which statements a test executes.

A probe is a call before a statement. Probes cost much less than coverage.py does,
where it would make most tests too slow to count as quick.
"""

import ast

REACHED: set[str] = set()
"""The statements that ran since the current test started, as `FILE:LINE`."""


def probed_statements(tree: ast.Module) -> list[ast.stmt]:
    """Return the statements in functions, except docstrings."""
    return [
        node
        for function in ast.walk(tree)
        if isinstance(function, ast.FunctionDef)
        for statement in function.body[ast.get_docstring(function) is not None :]
        for node in ast.walk(statement)
        if isinstance(node, ast.stmt)
    ]


def with_probes(file: str, source: str) -> str:
    """Return the source of a module with a probe before each statement in a function."""
    tree = ast.parse(source)
    probed = set(probed_statements(tree))

    class Inserter(ast.NodeTransformer):
        def visit(self, node):
            self.generic_visit(node)
            if node not in probed:
                return node
            return [*ast.parse(f"_reached.add('{file}:{node.lineno}')").body, node]

    Inserter().visit(tree)
    futures = sum(getattr(node, "module", "") == "__future__" for node in tree.body)
    at = futures + (ast.get_docstring(tree) is not None)
    tree.body[at:at] = ast.parse(f"from {__name__} import REACHED as _reached").body
    return ast.unparse(tree)


def probes_of(file: str, source: str, line: int) -> set[str]:
    """Return the probe of a line. For a line outside functions, return all probes of the file."""
    statements = probed_statements(ast.parse(source))
    around = [node.lineno for node in statements if node.lineno <= line <= node.end_lineno]
    lines = [max(around)] if around else [node.lineno for node in statements]
    return {f"{file}:{line}" for line in lines}
