"""Let a query file import its neighbours, as a script can."""

import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

MODULE_NAME: Final = "__query__"
"""The `__name__` of a query file."""

FOLDER: Final = "__folder__"
"""The global variable that has the folder of a query file."""


@contextmanager
def importing_beside(names: Mapping[str, Any]) -> Iterator[None]:
    """Put the folder of a query file on the module path, given the file's global variables.

    Its neighbours are forgotten afterwards, because another folder may have modules of their names.
    """
    folder = names.get(FOLDER)
    if folder is None or folder in sys.path:
        yield
        return
    known = set(sys.modules)
    sys.path.insert(0, folder)
    try:
        yield
    finally:
        sys.path.remove(folder)
        for name in sys.modules.keys() - known:
            top = Path(folder, name.partition(".")[0])
            path = Path(getattr(sys.modules[name], "__file__", None) or top / "namespace")
            if path == top.with_suffix(".py") or (top.is_dir() and path.is_relative_to(top)):
                del sys.modules[name]
