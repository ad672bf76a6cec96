"""Change the times of a simulated log: let restores be slow, or keep one time for each call."""

import json

_REQUESTS = {"OnlineClusterResource", "OfflineClusterResource", "MoveClusterGroup"}
_SUCCESS, _PENDING, _RESOURCE_FAILED = 0, 997, 5038


def with_slow_restores(text, seconds=600):
    """Let each successful restore of the database return later. Nothing is logged meanwhile."""
    header, *lines = map(json.loads, text.splitlines())
    delay = 0
    for line in lines:
        if line["call"] == "RestoreClusterDatabase" and line.get("returned") == _SUCCESS:
            delay += seconds
        for field in line.keys() & {"at", "done"}:
            line[field] = round(line[field] + delay, 4)
    return _text([header, *lines])


def with_one_time(text):
    """Give each call one line, with the time and the position of its beginning, and no `done`.

    A request that waited for its work becomes one that returned at once, because later lines can
    show that work in progress. Other calls can still overlap a line, so a correct run may violate.
    """
    header, *lines = map(json.loads, text.splitlines())
    ends = {line["end"]: line for line in lines if "end" in line}
    calls = []
    for line in lines:
        if "end" not in line:
            result = ends.get(line["begin"], {"returned": "unknown"}) if "begin" in line else {}
            if line["call"] in _REQUESTS and result.get("returned") in {_SUCCESS, _RESOURCE_FAILED}:
                result = {"returned": _PENDING}
            call = result | line
            calls.append(
                {name: call[name] for name in call if name not in {"begin", "end", "done"}}
            )
    return _text([header, *calls])


def _text(lines):
    return "".join(f"{json.dumps(line)}\n" for line in lines)
