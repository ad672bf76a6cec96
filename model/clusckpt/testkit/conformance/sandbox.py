"""The registry keys that a conformance run may change, and the check that enforces it.

An adapter applies calls to a real machine, so no program may name any other key.
"""

from collections.abc import Iterator
from typing import Final

from clusckpt.core.buffers import read_string
from clusckpt.core.names import SEPARATOR, fold
from clusckpt.files.errors import UnusableInput
from clusckpt.files.wording import quoted
from clusckpt.testkit.conformance.program import Program
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats.events import ClusterResourceControl

_TEST_KEY_NAMES: Final = (
    "App",
    "App2",
    "App later",
    "Acme Ltd.",
    "Größe",
    "GRÖSSE",
    "a.b-c_d",
    "Other",
    "Viewed",
    "Nowhere",
)
TEST_KEYS: Final = tuple(
    f"{parent}\\{name}"
    for parent in ("Software", "Software\\Wow6432Node")
    for name in _TEST_KEY_NAMES
)
"""The keys that a run owns, with their subkeys, in both registry views."""

_FOLDED_PREFIXES: Final = tuple(fold(key) + SEPARATOR for key in TEST_KEYS)


def require_test_keys(program: Program, source: str = "conformance program") -> None:
    """Reject a program that could change a key outside `TEST_KEYS`.

    Raises:
        UnusableInput: if it could.
    """
    for key in _named_keys(program):
        # PowerShell's registry provider resolves "..", and treats "/" as a separator.
        escapes = ".." in key.replace("/", SEPARATOR).split(SEPARATOR)
        if escapes or not (fold(key.lstrip(SEPARATOR)) + SEPARATOR).startswith(_FOLDED_PREFIXES):
            problem = f"the key {quoted(key)}, which is not a test key"
            raise UnusableInput(source, None, problem, "test keys only", "remove the program")


def _named_keys(program: Program) -> Iterator[str]:
    """Yield every key of a program. Roots count, because a restore overwrites them."""
    for tree in program.start.registry.values():
        yield from tree
    for resource in program.start.cluster.resources:
        yield from (checkpoint.key for checkpoint in resource.registry_checkpoints)
    for event in program.events:
        if hasattr(event, "key"):
            yield event.key
        if (
            isinstance(event, ClusterResourceControl)
            and "REGISTRY" in control_code(event.code).name
        ):
            if event.input is not None:
                yield event.input
            if event.input_bytes is not None:
                yield read_string(bytes.fromhex(event.input_bytes)).text or ""
