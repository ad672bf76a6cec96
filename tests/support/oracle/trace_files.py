"""Open one trace file as `check` and `explain` do."""

from clusckpt.files.traces.logs import Log, read_logs


def trace_file(path):
    return read_logs([Log(path)])
