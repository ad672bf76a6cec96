"""Read and atomically write JSON files, so that killing a writer never leaves a partial file."""

import json
from pathlib import Path
from typing import Any


def read(path: Path) -> Any:  # noqa: ANN401 - what JSON holds is known to the caller alone
    """Return the JSON value in a file.

    Raises:
        OSError: it is not there or cannot be read.
        ValueError: it is not JSON.
    """
    return json.loads(path.read_bytes())


def write(path: Path, content: object) -> None:
    """Replace a file atomically with a JSON value."""
    beside = path.with_suffix(".new")
    beside.write_text(json.dumps(content), encoding="ascii")
    beside.replace(path)
