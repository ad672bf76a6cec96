"""Fuzzes one reader of exports with atheris, which looks for inputs that reach new code.

`bash .ci/fuzz` runs it, because atheris is not among the project's dependencies. What breaks the
reader, or takes it more than ten seconds, is written to a file. It belongs into `tests/regression`.
"""

import sys
from pathlib import Path

import atheris

with atheris.instrument_imports(include=["clusckpt"]):
    from clusckpt.importers.detection import EVERY_READER
    from clusckpt.importers.reader import Contents
    from tests.fuzz.outcome import survives
    from tests.hives.hive_writer import mended

USAGE = """Usage: bash .ci/fuzz READER [OPTION...]
Fuzz a reader of exports, until something is found or time is up.
Options are those of libFuzzer; the usual one is -max_total_time=SECONDS.
Readers:"""
DEFAULTS = ["-max_len=50000", "-timeout=10", "-rss_limit_mb=4096"]
SEEDS = "tests/data"
FOUND = Path(".venv", "fuzzed")
"""Inputs that reached new code, for each reader: the next run begins with them."""


def main(arguments: list[str]) -> int:
    """Fuzz, and let atheris end the process; only a wrong name comes back."""
    readers = {reader.name: reader for reader in EVERY_READER}
    if not arguments or arguments[0] not in readers:
        sys.stdout.write("\n  ".join([USAGE, *sorted(readers)]) + "\n")
        return 2
    reader = readers[arguments[0]]

    def try_once(raw: bytes) -> None:
        if not survives(reader, Contents("input", mended(raw))):
            message = "a message that does not fit on one line"
            raise AssertionError(message)

    found = FOUND / reader.name
    found.mkdir(parents=True, exist_ok=True)
    atheris.Setup([sys.argv[0], *DEFAULTS, *arguments[1:], str(found), SEEDS], try_once)
    atheris.Fuzz()
    return 0


sys.exit(main(sys.argv[1:]))
