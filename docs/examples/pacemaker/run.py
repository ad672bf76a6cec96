"""Start a Pacemaker cluster, test its agent with clusckpt, and take the cluster down.

Without --suite and --record, run the quick suite on the correct agent and record every scenario.
"""

import argparse
import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

from agent import VARIANTS
from cluster import Cluster
from lab import PATH, SOURCE, STOP_SIGNALS, TIMEOUT, LabError, running_lab
from record import SCENARIOS, record

PROGRAMS = ["corosync", "pacemakerd", "crm_mon", "rsync", "ip", "unshare", "setpriv"]
VERDICTS = {0: "conforms", 1: "violates", 3: "undecided"}


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    several = {"nargs": "+", "default": []}
    parser.add_argument("output", type=Path, help="a new folder for reports, traces and logs")
    parser.add_argument("--suite", choices=VARIANTS, help="agents for the quick suite", **several)
    parser.add_argument("--record", choices=SCENARIOS, help="scenarios to record", **several)
    parser.add_argument("--name", default="clusckpt", help="prefix of the network namespaces")
    arguments = parser.parse_args()
    if not arguments.suite and not arguments.record:
        arguments.suite, arguments.record = ["correct"], list(SCENARIOS)
    if os.geteuid() != 0:
        parser.error("creating namespaces needs root")
    if missing := [program for program in PROGRAMS if not shutil.which(program, path=PATH)]:
        parser.error(f"not installed: {', '.join(missing)}")
    if arguments.output.exists():
        parser.error(f"{arguments.output} already exists")
    return arguments


def clusckpt(*arguments):
    """Run a clusckpt command and return its verdict."""
    command = [sys.executable, "-m", "clusckpt", *arguments]
    # In its own session, the command gets exactly one Ctrl-C: the one that is sent below.
    with subprocess.Popen(command, start_new_session=True) as process:
        try:
            return VERDICTS.get(process.wait(), "error")
        except KeyboardInterrupt:
            process.send_signal(signal.SIGINT)  # conform then ends its adapter
            with suppress(subprocess.TimeoutExpired):
                process.wait(timeout=20)
            raise
        finally:
            process.kill()


def run_suite(lab, variant, output):
    return clusckpt(
        *("conform", "--suite", "quick", "--allow", "crashes", "--key-prefix", "Software\\Lab"),
        *("--timeout", str(2 * TIMEOUT), "--artifacts", output / f"suite-{variant}"),
        *("--", sys.executable, "-B", SOURCE / "adapter.py", lab.folder, variant),
    )


def run_tests(lab, arguments):
    """Yield the title, the verdict and the expected verdict of each test."""
    cluster = Cluster(lab)
    cluster.clear()
    for variant in arguments.suite:
        print(f"\n== Quick suite: {variant}", flush=True)
        verdict = run_suite(lab, variant, arguments.output)
        yield f"suite {variant}", verdict, "conforms" if variant == "correct" else "violates"
    for name in arguments.record:
        print(f"\n== Recording: {name}", flush=True)
        trace = arguments.output / f"{name}.jsonl"
        trace.write_text(record(cluster, name))
        verdict = clusckpt("check", "--strict", trace)
        yield f"record {name}", verdict, "conforms" if SCENARIOS[name].is_correct else "violates"


def main():
    arguments, began = parse_arguments(), time.monotonic()
    for number in STOP_SIGNALS:
        signal.signal(number, signal.default_int_handler)
    try:
        print("== Starting the cluster", flush=True)
        with running_lab(arguments.name, arguments.output / "logs") as lab:
            arguments.output.mkdir(parents=True)
            results = list(run_tests(lab, arguments))
    except KeyboardInterrupt:
        print("Interrupted. The cluster is down.", file=sys.stderr)
        return 130
    except (LabError, OSError, subprocess.SubprocessError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    print(f"\n== The cluster is down, after {time.monotonic() - began:.0f} s")
    for title, verdict, expected in results:
        note = "as expected" if verdict == expected else f"EXPECTED {expected}"
        print(f"{title:24} {verdict:10} {note}")
    return int(any(verdict != expected for _, verdict, expected in results))


if __name__ == "__main__":
    sys.exit(main())
