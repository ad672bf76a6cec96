"""Helpers that run `clusckpt review` on input texts, for end-to-end tests of the readers."""

import json

from tests.support.commands import run
from tests.support.samples import TEST_DATA

EVIDENCE = TEST_DATA / "cluster-output/events-and-logs"
DESIGN = EVIDENCE / "design.yaml"
TWO_SERVICES = TEST_DATA / "cluster-output/cut-after-a-change/two-services.yaml"
FAILED_RESTORE = 'The key "SOFTWARE\\Acme" of "App Service" could not be restored'
MESSAGE = (
    "The registry checkpoint for cluster resource 'App Service' could not be restored to registry "
    "key HKEY_LOCAL_MACHINE\\SOFTWARE\\Acme. The resource may not function correctly. Make sure "
    "that no other processes have open handles to registry keys in this registry subtree."
)
HEALTHY = (EVIDENCE / "26-add-after-list.txt").read_text().rpartition("PS C:")[0]
"""A transcript with complete lists and no collision."""


def review(*files):
    """Return the exit status, the text report on one line, and the unreadable parts."""
    done = run("review", *files)
    assert not done.stderr, done.stderr
    document = json.loads(run("review", *files, "--format", "json").stdout)
    return done.returncode, " ".join(done.stdout.split()), document.get("unreadable", [])


def saved(folder, text, encoding="utf-8", name="input.txt"):
    """Write a text to a file without translating line ends, and return its path."""
    path = folder / name
    path.write_bytes(text.encode(encoding))
    return path


def reviewed(folder, text, name="a.ps1"):
    """Review a script with `TWO_SERVICES`. Return the status and the lines that are not known."""
    status, _, unreadable = review(TWO_SERVICES, saved(folder, f"{text}\n", name=name))
    return status, [part["line"] for part in unreadable]
