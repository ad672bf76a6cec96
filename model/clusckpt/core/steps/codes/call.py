"""One checkpoint control code on its way: what was asked, of whom, for which checkpoints.

How such a string is read is in `clusckpt.core.containers`. Here is what the reading adds: what
becomes of malformed buffers (A8), and whether the key may have a backslash in it (A21).

Entries are found by the strings that they were added with, compared as the reading says.

A leading backslash makes the call fail, or is removed (A7). Of other malformed paths (a trailing
or doubled backslash, a prefix that names the hive) nothing is published: they are refused,
repaired or taken without a check (A8). A path that no registry key can have, because a component
or the whole is too long, makes the call fail.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

from clusckpt.core.buffers import OutputBuffer, accepted_text, read_string, written_string
from clusckpt.core.containers import InvalidContainer, container_id, parse_container
from clusckpt.core.names import SEPARATOR, Folded, Path, fold, join_path
from clusckpt.core.registry import key_fits
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import Checkpoint, CheckpointKind, ClusterState, Resource
from clusckpt.core.steps.outcome import Outcome
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats.events import ClusterResourceControl


@dataclass(frozen=True, slots=True)
class CodeCall:
    """A control code for a resource that exists.

    `executor` is the node that carries it out: the owner of the resource, unless another node
    was asked for and did.
    """

    code: ControlCode
    name: Folded
    executor: Folded
    event: ClusterResourceControl

    @property
    def input(self) -> bytes:
        """The bytes of the input buffer; none if it is NULL."""
        return input_bytes(self.event)

    @property
    def output_buffer(self) -> OutputBuffer:
        """The output buffer that the caller gave."""
        return OutputBuffer(self.event.output_size, self.event.output_null)


Handler = Callable[[Rulebook, ClusterState, CodeCall], frozenset[Outcome]]
"""What a control code does once it is accepted."""


def input_bytes(event: ClusterResourceControl) -> bytes:
    r"""The bytes of the input buffer: as they are given, or those of the string with its end.

    Raises:
        ValueError: if `input_bytes` is not hexadecimal.

    >>> input_bytes(ClusterResourceControl("A", 0, "B"))
    b'B\x00\x00\x00'
    """
    if event.input_bytes is not None:
        return bytes.fromhex(event.input_bytes)
    return b"" if event.input is None else written_string(event.input)


def container_text(rules: Rulebook, data: bytes) -> str | None:
    r"""The container that an input buffer names, as it is written there, or None if the call fails.

    Args:
        rules: decides A8 and A21.
        data: the bytes of the buffer.

    >>> from clusckpt.core.buffers import written_string
    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> container_text(MSCS_PAGE_RULES, written_string("1\\\\K"))
    '1\\\\K'
    >>> container_text(MSCS_PAGE_RULES, written_string("PROV_RSA_FULL\\\\K")) is None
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
    """The registry checkpoints of a path, compared as A9 says; one for each registry (A10)."""
    wanted = rules.comparison(path)
    return [
        entry
        for entry in _of_kind(resource, CheckpointKind.REGISTRY)
        if rules.comparison(entry.given) == wanted
    ]


def containers_named(rules: Rulebook, resource: Resource, given: str) -> list[Checkpoint]:
    """The crypto checkpoints of a container: by its string, or by what it denotes (A20)."""
    distinct = rules.reading.default_provider_is_distinct
    form = rules.comparison if distinct else container_id
    entries = _of_kind(resource, CheckpointKind.CRYPTO)
    return [entry for entry in entries if form(entry.given) == form(given)]


def _of_kind(resource: Resource, kind: CheckpointKind) -> list[Checkpoint]:
    """The entries of one kind, those of the native registry first."""
    listed = [entry for entry in resource.checkpoints.values() if entry.name.kind is kind]
    return sorted(listed, key=lambda entry: entry.name)


_HIVE = frozenset({fold("HKLM"), fold("HKEY_LOCAL_MACHINE")})


@dataclass(frozen=True, slots=True)
class RegistryPath:
    """A path that a code accepted.

    `text` is what joins the list; of a path that is taken without a check, nobody looks whether
    its key is there.
    """

    text: str
    path: Path
    is_checked: bool = True


def registry_path(rules: Rulebook, data: bytes) -> RegistryPath | None:
    r"""The path in an input buffer, or None if the call fails.

    Args:
        rules: decides A7 and A8.
        data: the bytes of the buffer.

    >>> from clusckpt.core.buffers import written_string
    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> registry_path(MSCS_PAGE_RULES, written_string("\\Software\\Acme")) is None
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
    """The path if nothing is wrong with it, or what A8 makes of it."""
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
    """A path without empty components and without the name of the hive before it."""
    named = tuple(component for component in path if component)
    return named[1:] if named and fold(named[0]) in _HIVE else named
