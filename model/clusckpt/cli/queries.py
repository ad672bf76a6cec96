"""`clusckpt prove --invariant`: check the queries of a user's file."""

import re
from collections.abc import Sequence
from itertools import count, product
from pathlib import Path

import typer
from rich.console import Console

from clusckpt.cli.answers import write_json
from clusckpt.cli.options import Format
from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.messages import escaped, typed
from clusckpt.files.trace_file import dump_trace
from clusckpt_spec.readings import Reading


def check_file(
    console: Console,
    path: Path,
    readings: Sequence[Reading],
    limits: tuple[int, int, int, int],
    timeout: float,
    folder: Path,
    form: Format,
) -> int:
    """Print the result of each query under each reading, and return the exit status."""
    from clusckpt_proofs.queries import Bounds, check_invariant, load_queries

    try:
        bounds = Bounds(*limits)
    except ValueError as error:
        raise typer.BadParameter(str(error), param_hint="--scope") from error
    queries = load_queries(path)
    records, statuses = [], set()
    for query, reading in product(queries, readings):
        lemmas = [other for other in queries if other is not query and not other.asks_reachable]
        result = check_invariant(query, reading, lemmas=lemmas, bounds=bounds, timeout=timeout)
        trace = (
            _saved(folder, f"{reading.name}-{query.name}", dump_trace(result.trace).encode())
            if result.trace
            else None
        )
        statuses.add(result.status)
        records.append({**vars(result), "trace": trace})
        if form is Format.TEXT:
            command = (
                [f"  trace: {typed(['clusckpt', 'check', '--reading', reading.name, trace])}"]
                if trace
                else []
            )
            console.out(
                "\n".join(map(escaped, [*str(result).splitlines(), *command, ""])), highlight=False
            )
    if form is Format.JSON:
        write_json(console, records)
    return 1 if 1 in statuses else max(statuses)


def _saved(folder: Path, name: str, content: bytes) -> str:
    """Write a trace without replacing a different file, and return its path."""
    make_folder(folder, "--counterexamples")
    stem = re.sub(r"[^\w-]", "_", name)[:100]
    paths = (folder / f"{stem}{f'-{number}' * (number > 1)}.jsonl" for number in count(1))
    path = next(
        path
        for path in paths
        if not path.exists() or (path.is_file() and path.read_bytes() == content)
    )
    write_file(path, content, "--counterexamples")
    return str(path)
