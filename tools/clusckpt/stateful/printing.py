"""What a machine prints: notices while it runs, and calls that can be pasted."""

import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, redirect_stderr, redirect_stdout, suppress
from traceback import walk_stack

import msgspec

from clusckpt.testkit.next_steps import literal
from clusckpt.testkit.systems.methods import OPERATIONS, method_of
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent


def print_uncaptured(text: str) -> None:
    """Print to stderr at once, even while pytest captures the output."""
    # A closed stream or a change in pytest must not replace the failure.
    with suppress(Exception), ExitStack() as stack:
        stack.enter_context(redirect_stdout(sys.stdout))  # pytest would undo a redirection
        stack.enter_context(redirect_stderr(sys.stderr))
        for frame, _ in walk_stack(sys._getframe()):  # noqa: SLF001 - documented
            if frame.f_code.co_name == "pytest_runtest_call":
                with suppress(Exception):
                    plugins = frame.f_locals["item"].config.pluginmanager
                    capture = plugins.get_plugin("capturemanager")
                    stack.enter_context(capture.global_and_fixture_disabled())
                break
        sys.stderr.write(f"{text}\n")
        sys.stderr.flush()


def cluster_notes(cluster: Cluster) -> Iterator[str]:
    """Yield the last lines of a counterexample whose cluster has optional features."""
    notes = [
        f"{resource.name} depends on {provider}: online({resource.name!r}) must start {provider} "
        f"first, and offline({provider!r}) must stop {resource.name} first."
        for resource in cluster.resources
        for provider in resource.dependencies
    ] + [
        f"{resource.name} can run only on {', '.join(resource.possible_owners)}."
        for resource in cluster.resources
        if resource.possible_owners and {*cluster.nodes} - {*resource.possible_owners}
    ]
    if notes:
        notes.append("If your system does not support that, use clusters(dependencies=False).")
    return (f"   note     {note}" for note in notes)


def event_text(event: AnyEvent) -> str:
    """Return the call of the machine's method for an event."""
    name = method_of(event)
    if name not in OPERATIONS:  # A machine may have a rule of its own that is named `back_up`.
        return call_text("perform", {"event": event})
    renamed = {"key": "subkey"} if name == "delete_key" else {"input": "root"}
    return call_text(name, {renamed.get(f, f): getattr(event, f) for f in OPERATIONS[name][1]})


def call_text(name: str, arguments: Mapping[str, object]) -> str:
    """Return a call as Python source that needs no import."""
    plain = msgspec.to_builtins(arguments)
    text = ", ".join(f"{parameter}={literal(value)}" for parameter, value in plain.items())
    return f"state.{name}({text})"
