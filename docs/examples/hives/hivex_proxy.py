"""Use hivex from any Python. Debian builds it only for its own, which runs this file as a child."""

import atexit
import pickle
import subprocess
import sys
from functools import cache, partial

SYSTEM_PYTHON = "/usr/bin/python3"


class Hivex:
    """A writable hive, with the methods of `hivex.Hivex`."""

    def __init__(self, path):
        self.path = str(path)
        request(self.path, "open")

    def __getattr__(self, method):
        return partial(request, self.path, method)


@cache
def child():
    """Start the child, which ends when this process closes its standard input."""
    pipe = subprocess.PIPE
    process = subprocess.Popen([SYSTEM_PYTHON, "-I", __file__], stdin=pipe, stdout=pipe)
    atexit.register(process.communicate)
    return process


def request(*call):
    pickle.dump(call, child().stdin)
    child().stdin.flush()
    result = pickle.load(child().stdout)  # noqa: S301 - from our own child
    if isinstance(result, Exception):
        raise result
    return result


def serve():
    import hivex  # noqa: PLC0415 - only the child can import it

    hives = {}
    while sys.stdin.buffer.peek():
        path, method, *arguments = pickle.load(sys.stdin.buffer)  # noqa: S301 - from our parent
        result = None
        try:
            if method == "open":
                hives[path] = hivex.Hivex(path, write=True)
            elif method == "close":
                del hives[path]
            else:
                result = getattr(hives[path], method)(*arguments)
        except Exception as error:  # noqa: BLE001 - the parent raises it
            result = error
        pickle.dump(result, sys.stdout.buffer)
        sys.stdout.buffer.flush()


if __name__ == "__main__":
    serve()
