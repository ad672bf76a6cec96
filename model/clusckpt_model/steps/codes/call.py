"""A control code call: parse its input buffer and find the checkpoints that it names.

A path with a leading backslash is refused or stripped (A7). Other malformed paths (a trailing or
doubled backslash, or a hive prefix) are not documented: depending on the reading, they are refused,
repaired or accepted unchecked (A8). A path that exceeds the registry's limits is always refused.

`clusckpt_model.containers` parses container names. This module adds the choices of the reading for
malformed buffers (A8) and for backslashes in the key name (A21).
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

from clusckpt_model.buffers import OutputBuffer, accepted_text, encode_string, read_string
from clusckpt_model.containers import InvalidContainer, container_id, parse_container
from clusckpt_model.names import SEPARATOR, Folded, Path, fold, join_path
from clusckpt_model.registry import key_fits
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import Checkpoint, CheckpointKind, ClusterState, Resource
from clusckpt_model.steps.outcome import Outcome
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats.events import ClusterResourceControl


@dataclass(frozen=True, slots=True)
class CodeCall:
    """A control code sent to an existing resource.

    `name` is the resource. `executor` is the node that runs the code: the owner, unless the caller
    requested another node.
    """

    code: ControlCode
    name: Folded
    executor: Folded
    event: ClusterResourceControl

    @property
    def input(self) -> bytes:
        """The bytes of the input buffer; empty if it is NULL."""
        return input_bytes(self.event)

    @property
    def output_buffer(self) -> OutputBuffer:
        """The caller's output buffer."""
        return OutputBuffer(self.event.output_size, self.event.output_null)


Handler = Callable[[Rulebook, ClusterState, CodeCall], frozenset[Outcome]]
"""The implementation of a control code, called after the gates have accepted the call."""


def input_bytes(event: ClusterResourceControl) -> bytes:
    r"""Return an event's input buffer: its raw bytes, or its string encoded with a terminator.

    Raises:
        ValueError: if `input_bytes` is not hexadecimal.

    >>> input_bytes(ClusterResourceControl("A", 0, "B"))
    b'B\x00\x00\x00'
    """
    if event.input_bytes is not None:
        return bytes.fromhex(event.input_bytes)
    return b"" if event.input is None else encode_string(event.input)


def container_text(rules: Rulebook, data: bytes) -> str | None:
    r"""Return the container name in an input buffer, as written, or None if it is invalid.

    Args:
        rules: decides A8 and A21.
        data: the bytes of the buffer.

    >>> from clusckpt_model.buffers import encode_string
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> container_text(MSCS_PAGE_RULES, encode_string("1\\\\K"))
    '1\\\\K'
    >>> container_text(MSCS_PAGE_RULES, encode_string("PROV_RSA_FULL\\\\K")) is None
    True
    """
    text = accepted_text(read_string(data), rules.reading[AmbiguityID.A8])
    with_backslash = rules.reading.allows_backslash_in_container
    try:
        parse_container(text or "", key_with_backslash=with_backslash)
    except InvalidContainer:
        return None
    return text


def roots_named(rules: Rulebook, resource: Resource, path: str) -> list[Checkpoint]:
    """Return the registry checkpoints with a given path (A9), at most one for each view (A10)."""
    wanted = rules.comparison(path)
    return [
        entry
        for entry in _of_kind(resource, CheckpointKind.REGISTRY)
        if rules.comparison(entry.given) == wanted
    ]


def containers_named(rules: Rulebook, resource: Resource, given: str) -> list[Checkpoint]:
    """Return the crypto checkpoints that match a name, as a string or as a container (A20)."""
    distinct = rules.reading.default_provider_is_distinct
    form = rules.comparison if distinct else container_id
    entries = _of_kind(resource, CheckpointKind.CRYPTO)
    return [entry for entry in entries if form(entry.given) == form(given)]


def _of_kind(resource: Resource, kind: CheckpointKind) -> list[Checkpoint]:
    """Return the checkpoints of one kind, sorted so that the native view comes first."""
    listed = [entry for entry in resource.checkpoints.values() if entry.name.kind is kind]
    return sorted(listed, key=lambda entry: entry.name)


_HIVE = frozenset({fold("HKLM"), fold("HKEY_LOCAL_MACHINE")})


@dataclass(frozen=True, slots=True)
class RegistryPath:
    """A path that a control code has accepted.

    `text` is the string to store in the checkpoint list. If `is_checked` is false, the add does not
    test whether the key exists (A8).
    """

    text: str
    path: Path
    is_checked: bool = True


def registry_path(rules: Rulebook, data: bytes) -> RegistryPath | None:
    r"""Return the path in an input buffer, or None if it is invalid.

    Args:
        rules: decides A7 and A8.
        data: the bytes of the buffer.

    >>> from clusckpt_model.buffers import encode_string
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> registry_path(MSCS_PAGE_RULES, encode_string("\\Software\\Acme")) is None
    True
    """
    text = accepted_text(read_string(data), rules.reading[AmbiguityID.A8])
    if text is not None and text.startswith(SEPARATOR):
        stripped = rules.reading.strips_leading_backslash
        text = text.removeprefix(SEPARATOR) if stripped else None
    if not text:
        return None
    parsed = _handle_malformed(RegistryPath(text, tuple(text.split(SEPARATOR))), rules)
    return parsed if parsed is not None and key_fits(parsed.path) else None


def _handle_malformed(parsed: RegistryPath, rules: Rulebook) -> RegistryPath | None:
    """Return a well-formed path unchanged, and keep, repair or reject a malformed one (A8)."""
    normal = _normalise(parsed.path)
    if normal == parsed.path:
        return parsed
    if rules.reading.keeps_malformed_paths:
        return replace(parsed, is_checked=False)
    return (
        RegistryPath(join_path(normal), normal)
        if rules.reading.normalises_malformed_paths and normal
        else None
    )


def _normalise(path: Path) -> Path:
    """Remove empty components and a leading hive name from a path."""
    named = tuple(component for component in path if component)
    return named[1:] if named and fold(named[0]) in _HIVE else named
