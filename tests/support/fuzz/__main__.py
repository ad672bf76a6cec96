"""Fuzz one input reader with atheris, a coverage-guided fuzzer.

Run this through `bash .ci/fuzz`, because atheris is not a project dependency. An input that crashes
the reader or takes more than ten seconds is saved to a file. Add it to
`tests/importers/test_found_by_fuzzing.py`.
"""

import sys
from pathlib import Path

import atheris

with atheris.instrument_imports(include=["clusckpt", "clusckpt_model"]):
    from clusckpt.importers.detection import ALL_READERS
    from clusckpt.importers.reader import FileContents
    from tests.support.fuzz.outcome import survives
    from tests.support.hives.hive_writer import with_valid_checksum

USAGE = """Usage: bash .ci/fuzz READER [OPTION...]
Fuzz an input reader until it fails or the time limit is reached.
Options are passed to libFuzzer, for example -max_total_time=SECONDS.
Readers:"""
DEFAULTS = ["-max_len=50000", "-timeout=10", "-rss_limit_mb=4096"]
SEEDS = "tests/data"
FOUND = Path(".venv", "fuzzed")
"""The corpus of each reader: inputs that reached new code, which seed the next run."""


def main(arguments: list[str]) -> int:
    """Run the fuzzer, which exits the process. Return only if the reader name is unknown."""
    readers = {reader.name: reader for reader in ALL_READERS}
    if not arguments or arguments[0] not in readers:
        sys.stdout.write("\n  ".join([USAGE, *sorted(readers)]) + "\n")
        return 2
    reader = readers[arguments[0]]

    def try_once(raw: bytes) -> None:
        if not survives(reader, FileContents("input", with_valid_checksum(raw))):
            message = "a message that does not fit on one line"
            raise AssertionError(message)

    found = FOUND / reader.name
    found.mkdir(parents=True, exist_ok=True)
    atheris.Setup([sys.argv[0], *DEFAULTS, *arguments[1:], str(found), SEEDS], try_once)
    atheris.Fuzz()
    return 0


sys.exit(main(sys.argv[1:]))
