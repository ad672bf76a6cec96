"""The keys, containers and backup paths that a conformance run may change.

An adapter applies calls to a real machine. `Sandbox.confine` runs on every program before any of
it is sent, whether it was generated, shrunk or loaded.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from itertools import chain, filterfalse
from typing import Final

from msgspec.structs import replace

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.hive_prefixes import without_hive
from clusckpt.messages.text import quoted
from clusckpt.testkit.conformance.programs.program import TEST_KEYS, Program
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt_model.buffers import read_string
from clusckpt_model.containers import container_id
from clusckpt_model.names import SEPARATOR, fold, fold_path
from clusckpt_model.registry import is_shared
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl

_SOFTWARE: Final = "Software"
_WOW64: Final = "Software\\Wow6432Node"

TEST_CONTAINERS: Final[tuple[str, ...]] = (
    "1\\\\Box",
    "1\\\\Box\\Inner",
    "1\\\\Both",
    "1\\\\Nobody",
    "24\\Provider\\Key",
)
PLAIN_CONTAINERS: Final = ("1\\\\Box", "24\\Provider\\Key", "1\\\\Both")
"""The test containers that every reading can checkpoint, once they have keys."""

SIBLING_BACKUPS: Final = (f"{BACKUP}first\\", f"{BACKUP}second\\")
"""Two more backup paths. A backup overwrites its folder, so no program also uses `BACKUP`."""

_OLD_BACKUP: Final = "D:\\Backup\\"
"""The folder in programs that 0.2.0 saved."""

_PREFIX: Final = re.compile(r"Software(\\[\w][\w .-]{0,63}){1,8}", re.IGNORECASE)
_MOVABLE: Final = re.compile(r"(\\?Software(?:\\Wow6432Node)?)(\\.*)", re.IGNORECASE | re.DOTALL)


@dataclass(frozen=True)
class Sandbox:
    """The test keys: a few fixed names directly under `prefix`, in both registry views."""

    prefix: str = _SOFTWARE

    @classmethod
    def under(cls, text: str | None) -> Sandbox:
        """Return the sandbox for a user's key prefix, or the default one.

        Raises:
            UnusableInput: if the prefix is not a key that an application could own.
        """
        if text is None:
            return cls()
        prefix = without_hive(text).rstrip(SEPARATOR)
        path = fold_path(tuple(prefix.split(SEPARATOR)))
        if (
            not _PREFIX.fullmatch(prefix)
            or is_shared(path)
            or path[1] in {"MICROSOFT", "WOW6432NODE", "CLASSES"}
        ):
            source = "--key-prefix"
            allowed = "a subkey of Software that Windows does not own"
            problem = f"an unusable prefix {quoted(text)}"
            raise UnusableInput(source, None, problem, allowed, "use Software\\ClusckptTest")
        return cls(prefix)

    @property
    def keys(self) -> tuple[str, ...]:
        """The keys that a run may write and delete, with their subkeys."""
        below = self.prefix[len(_SOFTWARE) :]
        return tuple(f"{view}{below}\\{name}" for view in (_SOFTWARE, _WOW64) for name in TEST_KEYS)

    @cached_property
    def _folded(self) -> tuple[str, ...]:
        return tuple(fold(key) + SEPARATOR for key in self.keys)

    def owns(self, key: str) -> bool:
        """Whether a key is a test key or lies below one."""
        # PowerShell's registry provider resolves "..", and treats "/" as a separator.
        escapes = ".." in key.replace("/", SEPARATOR).split(SEPARATOR)
        return not escapes and (fold(key.removeprefix(SEPARATOR)) + SEPARATOR).startswith(
            self._folded
        )

    def key(self, key: str) -> str:
        """Move a key from below `Software` to below the prefix, unless it is there already."""
        match = _MOVABLE.fullmatch(key)
        if match is None or self.owns(key):
            return key
        return match[1] + self.prefix[len(_SOFTWARE) :] + match[2]

    def confine(self, program: Program, source: str = "conformance program") -> Program:
        """Move a program under the prefix, and drop every call that could change anything else.

        Raises:
            UnusableInput: if its initial state has a key or container outside the sandbox.
        """
        start = self._moved_start(program.start)
        resources = start.cluster.resources
        # Roots count as writes, because a restore overwrites them.
        keys = chain(
            *start.registry.values(),
            (root.key for resource in resources for root in resource.registry_checkpoints),
        )
        containers = chain(
            *start.containers.values(), *(resource.crypto_checkpoints for resource in resources)
        )
        for name in chain(
            filterfalse(self.owns, keys), filterfalse(_is_test_container, containers)
        ):
            problem = f"a key or container outside the test area: {quoted(name)}"
            raise UnusableInput(
                source,
                None,
                problem,
                "only the keys and containers that --dry-run lists",
                "use the --key-prefix that the program was saved with, or delete the file",
            )
        return replace(program, start=start, events=self.calls(program.events))

    def calls(self, calls: Iterable[AnyEvent]) -> tuple[AnyEvent, ...]:
        """Move calls under the prefix, and drop those that could change anything else."""
        return tuple(filter(self.allows, map(self._moved, calls)))

    def allows(self, event: AnyEvent) -> bool:
        """Whether a call changes nothing outside the sandbox."""
        if isinstance(event, ClusterResourceControl):
            texts = [event.input, read_string(bytes.fromhex(event.input_bytes or "")).text]
            owned = self.owns if "REGISTRY" in control_code(event.code).name else _is_test_container
            return all(owned(text) for text in texts if text) and bool(
                texts[1] or not event.input_bytes
            )
        if hasattr(event, "key"):
            return self.owns(event.key)
        if hasattr(event, "container"):
            return _is_test_container(event.container)
        if hasattr(event, "checkpoint"):
            return self.owns(event.checkpoint) or _is_test_container(event.checkpoint)
        return getattr(event, "path", BACKUP) in {BACKUP, *SIBLING_BACKUPS}

    def _moved(self, event: AnyEvent) -> AnyEvent:
        if getattr(event, "path", None) == _OLD_BACKUP:
            return replace(event, path=BACKUP)
        return replace(
            event,
            **{
                name: self.key(text)
                for name in ("key", "input", "checkpoint")
                if (text := getattr(event, name, None))
            },
        )

    def _moved_start(self, start: ResetParams) -> ResetParams:
        resources = tuple(
            replace(
                resource,
                registry_checkpoints=tuple(
                    replace(root, key=self.key(root.key)) for root in resource.registry_checkpoints
                ),
            )
            for resource in start.cluster.resources
        )
        registry = {
            node: {self.key(key): values for key, values in tree.items()}
            for node, tree in start.registry.items()
        }
        return replace(
            start, cluster=replace(start.cluster, resources=resources), registry=registry
        )


DEFAULT_SANDBOX: Final = Sandbox()


def _is_test_container(name: str) -> bool:
    return container_id(name) in map(container_id, TEST_CONTAINERS)
