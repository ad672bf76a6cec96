"""The example adapter with one way of going wrong: `python failing_adapter.py MODE`."""

import json
import runpy
import sys
import time
from pathlib import Path

EXAMPLE = runpy.run_path(str(Path(__file__).parents[4] / "docs" / "examples" / "adapter.py"))
MODE = sys.argv[-1]
REFUSAL = -32000
INTERNAL_ERROR = -32603
HAS_HAPPENED = Path(f"{MODE}.marker")
"""A file, because a runner may start the adapter again."""


class Cluster(EXAMPLE["Cluster"]):
    """Can damage the restored keys."""

    def online(self, resource):
        """Restore the keys, and then go wrong."""
        super().online(resource)
        if MODE == "violation" or (MODE == "one violation" and not HAS_HAPPENED.exists()):
            for node, root in self.roots(resource):
                if self.keys[node].pop(root, None) is not None:
                    HAS_HAPPENED.touch()

    def offline(self, resource):
        """Go wrong only after a start has been checked."""
        if MODE == "crash at a stop":
            sys.exit(9)
        super().offline(resource)


def error_code(method):
    """Return the error with which to respond, if any. A crash or a time-out never returns."""
    is_start = method == "OnlineClusterResource"
    if is_start and MODE == "crash":
        sys.exit(9)
    if is_start and MODE == "time-out":
        time.sleep(30)
    if method == "reset" and MODE == "refuses later resets":
        if HAS_HAPPENED.exists():
            return REFUSAL
        HAS_HAPPENED.touch()
    return {
        "internal error": is_start and INTERNAL_ERROR,
        "refuses every reset": method == "reset" and REFUSAL,
        "refuses every start": is_start and REFUSAL,
        "fails at reset": method == "reset" and INTERNAL_ERROR,
        "fails at undeclared calls": method == "RegDeleteTree" and INTERNAL_ERROR,
        "fails at shutdown": method == "shutdown" and INTERNAL_ERROR,
    }.get(MODE)


def requests(lines):
    """Yield the requests that the example adapter is to answer."""
    for line in lines:
        request = json.loads(line)
        if code := error_code(request["method"]):
            error = {"code": code, "message": "the cluster is down"}
            response = {"jsonrpc": "2.0", "id": request["id"], "error": error}
            sys.stdout.write(json.dumps(response) + "\n")
            sys.stdout.flush()
        else:
            yield line


if __name__ == "__main__":
    if MODE == "refuses later resets":
        # With these, the quick suite needs a second reset. No request matches their parameters.
        EXAMPLE["CALLS"].update(QuorumChange=("", {None}), NodeJoin=("", {None}))
    sys.stdin = requests(sys.stdin)
    EXAMPLE["serve"](Cluster)
