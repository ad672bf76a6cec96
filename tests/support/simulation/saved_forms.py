"""Split the log of a simulated run into the files of its processes, and save it in other ways."""

import json
from collections import defaultdict
from copy import deepcopy

_SHORT_CALL_SECONDS = 0.1


def files_of(run, rng):
    """Return the header and the files. A node has its application, and a further writer or two."""
    view = rng.choice(["application", "requests", "requests and polls"])
    header, *lines = map(json.loads, run.text(view, rng.choice([0, 5])).splitlines())
    files = defaultdict(list)
    for line in _in_one_line(lines):
        is_write = line["call"].startswith(("Reg", "Crypt"))
        is_own = is_write or line["call"] in {"Started", "Stopped", "Alive"}
        node = line["node"] if is_own else line.get("clock")
        files[node, rng.randrange(3) if is_write else 0].append(line)
    return header, [*files.values()]


def _in_one_line(lines):
    """Yield each call as one line with `done`, at the place of its return."""
    ended = {line["end"] for line in lines if "end" in line}
    begins = {line["begin"]: line["at"] for line in lines if "begin" in line}
    for line in lines:
        fields = {name: value for name, value in line.items() if name not in {"begin", "end"}}
        if "end" in line:
            yield fields | {"at": begins[line["end"]], "done": line["at"]}
        elif "begin" not in line:
            yield fields
        elif line["begin"] not in ended:
            yield fields | {"returned": "unknown"}


def joined(_run, header, files, _rng):
    """Put all files into one."""
    return header, [[line for file in files for line in file]]


def in_whole_seconds(_run, header, files, _rng):
    """Round every time. Two clocks can then seem a second further apart, as can a capture."""

    def rounded(line):
        return line | {name: round(line[name]) for name in ("at", "done") if name in line}

    header = header | ({"skew": header["skew"] + 1} if header["skew"] else {})
    return header, [[*map(rounded, file)] for file in files]


def without_short_ends(_run, header, files, _rng):
    """Leave out `done` of the reads and writes that took less than a tenth of a second."""

    def shortened(line):
        is_data = line["call"].startswith(("Reg", "Crypt", "Observe"))
        is_short = line.get("done", line["at"]) - line["at"] < _SHORT_CALL_SECONDS
        is_known = line.get("returned") != "unknown"
        if is_data and is_short and is_known:
            return {name: value for name, value in line.items() if name != "done"}
        return line

    return header, [[*map(shortened, file)] for file in files]


def rotated(_run, header, files, rng):
    """Cut off all up to a write of the first lifetime, and write a header for that moment.

    Each node then has what it had at first, with the logged writes since.
    """
    lines = sorted((line for file in files for line in file), key=lambda line: line["at"])
    starts = [line for line in lines if line["call"] == "Started"]
    first = starts[0]
    end = next((line["at"] for line in starts[1:] if line["resource"] == first["resource"]), 0)
    end = min([end, *(line["at"] for line in lines if line["call"] == "Stopped")])
    writes = [line for line in lines if line["call"] == "RegSetValueEx"]
    time = rng.choice([line["at"] for line in writes if first["at"] < line["at"] < end] or [0])
    header = deepcopy(header)
    for line in lines:
        if line["at"] < time:
            _apply(line, header)
    return header, [[line for line in file if line["at"] >= time] for file in files]


def _apply(line, header):
    tree = header["registry"].get(line.get("node"), {})
    if line["call"] == "Started":
        tree |= line.get("observed", {}).get("registry", {}).get(line["node"], {})
        for key in [key for key, values in tree.items() if values is None]:
            del tree[key]
    elif line["call"] == "RegSetValueEx":
        tree.setdefault(line["key"], {})[line["name"]] = line["value"]
    elif line["call"] == "RegDeleteValue":
        tree.get(line["key"], {}).pop(line["name"], None)
    elif line["call"] == "RegDeleteTree":
        tree.pop(line["key"], None)
    elif line["call"] == "CryptGenKey":
        header["containers"][line["node"]][line["container"]] = line["keys"]


CHANGES = {
    "joined": joined,
    "whole seconds": in_whole_seconds,
    "without done": without_short_ends,
    "rotated": rotated,
}


def write_files(header, files, folder):
    """Write the files under names that sort in their order, and return the paths."""
    folder.mkdir()
    paths = [folder / f"{number:02}.jsonl" for number in range(len(files) + 1)]
    for path, lines in zip(paths, [[header], *files], strict=True):
        path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
    return paths
