"""Write the logs that the logger would leave after hours or days."""

import json
from heapq import merge
from random import Random

START = 1_800_000_000


def _run(rng, number, node, begin, end, values, *, writes, read_period, poll_period):  # noqa: PLR0913
    """Yield the lines of one run. It begins with a write of `V0`."""
    key, own = f"Software\\App{number}", {"node": node, "resource": f"App{number}"}

    def read():
        return {"registry": {node: {key: dict(values)}}, "whole_tree": True}

    def every(period, kind):
        count = int((end - begin - 1) / period) if period else 0
        return ((begin + period * index, kind) for index in range(1, count + 1))

    yield {"at": begin, "call": "Started", **own, "observed": read()}
    times = sorted([begin + 0.1, *(rng.uniform(begin + 1, end - 1) for _ in range(writes))])
    periodic = every(5.001, "beat"), every(read_period, "read"), every(poll_period, "poll")
    now = begin
    for index, (time, kind) in enumerate(merge(((at, "write") for at in times), *periodic)):
        now = round(max(time, now + 0.001), 4)
        if kind == "beat":
            yield {"at": now, "call": "Alive", **own, "next": 5}
        elif kind == "read":
            yield {"at": now, "call": "Observe", "clock": node, "observed": read()}
        elif kind == "poll":
            seen = {"states": {own["resource"]: "Online"}, "owners": {f"G{number}": node}}
            yield {"at": now, "done": now, "call": "Observe", "clock": node, "observed": seen}
        else:
            name = f"V{rng.randrange(1, 20) if index else 0}"
            values[name] = rng.randrange(10**6)
            write = {"call": "RegSetValueEx", "node": node, "key": key, "name": name}
            call = f"{begin}/{number}/{index}"
            yield {"begin": call, "at": now, **write, "value": values[name]}
            yield {"end": call, "at": now + 0.0005, **write, "value": values[name], "returned": 0}
    yield {"at": end, "call": "Stopped", **own}


def write_logs(
    folder, hours, *, resources=1, writes=0, read_period=0, poll_period=0, is_faulty=False
):
    """Write a header and a log for each process, with four runs of each resource. Return the paths.

    A faulty cluster loses a write before the last start.
    """
    rng = Random(1)  # noqa: S311 - repeatable
    first = {f"V{number}": number for number in range(20)}
    roots = {number: f"Software\\App{number}" for number in range(resources)}
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": f"G{number}", "owner": "N1"} for number in roots],
        "resources": [
            {"name": f"App{number}", "group": f"G{number}", "registry_checkpoints": [{"key": key}]}
            for number, key in roots.items()
        ],
    }
    header = {"format": "clusckpt-trace/1", "capture_delay": 30, "skew": 0.5, "cluster": cluster}
    header["registry"] = {"N1": dict.fromkeys(roots.values(), first)}
    (folder / "header.jsonl").write_text(json.dumps(header) + "\n", "utf-8")
    activity = {"read_period": read_period, "poll_period": poll_period, "writes": writes // 4}
    for number in roots:
        values, at_last_start = dict(first), None
        for turn, node in enumerate(["N1", "N2"] * 2):
            begin = START + turn * (hours * 900 + 20) + number * 0.37
            if is_faulty and turn == 3:
                values["V0"] = at_last_start
            at_last_start = values["V0"]
            lines = _run(rng, number, node, begin, begin + hours * 900, values, **activity)
            with (folder / f"{node}-App{number}.jsonl").open("a", encoding="utf-8") as log:
                log.writelines(f"{json.dumps(line)}\n" for line in lines)
    return sorted(folder.glob("*.jsonl"))
