"""Decide the application's view of one resource with one key, without the model.

After `Stopped`, the next start must see the last values. After a death it may see any version since
the last start. This is the reference for such verdicts, and the floor for the time that they take.
Run it with the path of a trace; the exit status is 1 if a setting is lost.
"""

import json
import sys
from pathlib import Path


def survives(header, lines):
    """Return whether every `Started` and `Stopped` shows a version that it may show."""
    current = list(header["registry"]["N1"].values())
    since_start = current[:]
    for line in sorted(lines, key=lambda line: line["at"]):
        if "observed" not in line:
            changed = [_present(old | {line["name"]: line.get("value")}) for old in current]
            current = changed + current if line["returned"] == "unknown" else changed
            since_start += changed
            continue
        (values,) = line["observed"]["registry"][line["node"]].values()
        if _present(values) not in (since_start if line["call"] == "Started" else current):
            return False
        current, since_start = [_present(values)], [_present(values)]
    return True


def _present(values):
    return {name: value for name, value in values.items() if value is not None}


if __name__ == "__main__":
    with Path(sys.argv[1]).open(encoding="utf-8") as file:
        first, *rest = map(json.loads, file)
    sys.exit(0 if survives(first, rest) else 1)
