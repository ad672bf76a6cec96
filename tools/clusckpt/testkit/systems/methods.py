"""The methods of a class under test, and the event that a call of each one stands for."""

from collections.abc import Callable, Collection, Mapping
from inspect import getattr_static
from itertools import takewhile
from typing import Any, Final

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import did_you_mean, invalid_argument, listed, quoted
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.signatures import signature

BACKUP: Final = "D:\\Backup\\clusckpt\\"
"""A backup overwrites its folder, so the folder has a name that only the kit uses."""

LARGE_BUFFER: Final = 4096
"""In bytes. Every list of checkpoints in a generated program fits."""

_Table = Mapping[str, tuple[type[AnyEvent], tuple[str, ...]]]

REQUIRED: Final = ("set_value", "read_key", "online", "offline", "move")
OPERATIONS: Final[_Table] = {
    "set_value": (events.RegSetValueEx, ("node", "key", "name", "value")),
    "online": (events.OnlineClusterResource, ("resource",)),
    "offline": (events.OfflineClusterResource, ("resource",)),
    "move": (events.MoveClusterGroup, ("group", "node")),
    "delete_value": (events.RegDeleteValue, ("node", "key", "name")),
    "delete_key": (events.RegDeleteTree, ("node", "key")),
    "wait": (events.CaptureDelayPasses, ()),
    "fail": (events.FailClusterResource, ("resource",)),
    "crash": (events.NodeCrash, ("node",)),
    "join": (events.NodeJoin, ("node",)),
    "add_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    "remove_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    "open_handle": (events.RegOpenKeyEx, ("node", "key")),
    "close_handles": (events.RegCloseKey, ("node", "key")),
    "set_writable": (events.RegSetKeySecurity, ("node", "key", "writable")),
}
"""For each method: its event, and the event's fields that are its arguments."""

FEATURE_OPERATIONS: Final[_Table] = {
    "create_resource": (events.CreateClusterResource, ("resource", "group")),
    "delete_resource": (events.DeleteClusterResource, ("resource",)),
    "back_up": (events.BackupClusterDatabase, ()),
    "restore_backup": (events.RestoreClusterDatabase, ("node",)),
    "generate_keys": (events.CryptGenKey, ("node", "container", "keys")),
    "add_crypto_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    "remove_crypto_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    # An observation lists only roots. A trace shows the containers as the result of a control code.
    "checkpoints": (events.ClusterResourceControl, ("resource",)),
}
"""The same for the methods that count only if the class declares their feature."""

ALL_OPERATIONS: Final[_Table] = {**OPERATIONS, **FEATURE_OPERATIONS}

FEATURES: Final = {
    "deletion": ("create_resource", "delete_resource"),
    "backups": ("back_up", "restore_backup"),
    "containers": (
        "generate_keys",
        "read_container",
        "add_crypto_checkpoint",
        "remove_crypto_checkpoint",
    ),
    "lists": ("checkpoints",),
}
"""The methods of each entry of `checkpoint_features`.

They are not detected by name, because a class may use such a name for something else, or may wrap
a real cluster whose database a test must not restore.
"""

FEATURE_OF: Final = {name: feature for feature, names in FEATURES.items() for name in names}

_FEATURE_READERS: Final = ("read_container", "checkpoints")
"""The methods of features that clusckpt calls itself, even under `watch`."""

_METHODS: Final = {kind: name for name, (kind, _) in ALL_OPERATIONS.items()}
_CODES: Final = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "add_checkpoint",
    ControlCode.DELETE_REGISTRY_CHECKPOINT: "remove_checkpoint",
    ControlCode.ADD_CRYPTO_CHECKPOINT: "add_crypto_checkpoint",
    ControlCode.DELETE_CRYPTO_CHECKPOINT: "remove_crypto_checkpoint",
    ControlCode.GET_CRYPTO_CHECKPOINTS: "checkpoints",
}
_FIXED_FIELDS: Final[Mapping[str, Mapping[str, object]]] = {
    "back_up": {"path": BACKUP},
    "restore_backup": {"path": BACKUP, "force": True},
    "checkpoints": {"output_size": LARGE_BUFFER},
}


def method_of(event: AnyEvent) -> str:
    """Return the name of the method for an event, or an empty string if there is none."""
    if isinstance(event, events.ClusterResourceControl):
        return _CODES.get(control_code(event.code), "")
    return _METHODS.get(type(event), "")


def arguments_of(event: AnyEvent) -> list[Any]:
    """Return the arguments of the method for an event."""
    _, fields = ALL_OPERATIONS[method_of(event)]
    return [getattr(event, field) for field in fields]


def event_of(method: str, *arguments: Any) -> AnyEvent:  # noqa: ANN401 - fields
    """Return the event for a call of a method."""
    kind, fields = ALL_OPERATIONS[method]
    given = dict(zip(fields, arguments, strict=True))
    given.update(_FIXED_FIELDS.get(method, {}))
    for code in (code for code, name in _CODES.items() if name == method):
        given["code"] = f"CLUSCTL_RESOURCE_{code.name}"
    if isinstance(given.get("value"), Mapping):
        given["value"] = RawValue(**given["value"])
    return kind(**given)


def operations_of(capabilities: Capabilities) -> list[str]:
    """Return the names in `OPERATIONS` whose events an adapter supports."""
    return [name for name, (kind, _) in OPERATIONS.items() if kind.__name__ in capabilities.calls]


def feature_operations_of(capabilities: Capabilities) -> list[str]:
    """Return the names in `FEATURE_OPERATIONS` whose events an adapter supports."""
    calls = set(capabilities.calls)
    if events.CryptGenKey.__name__ not in calls:  # Its control codes are for the registry only.
        calls.discard(events.ClusterResourceControl.__name__)
    return [name for name, (kind, _) in FEATURE_OPERATIONS.items() if kind.__name__ in calls]


class InvalidFeatures(UnusableInput, TypeError):
    """A wrong `checkpoint_features`. Like a missing required method, it is a `TypeError`."""


def _has_default_features(kind: type) -> bool:
    """Return whether a class is `ReferenceCluster`, whose module imports this one."""
    return "_default_features" in vars(kind)


def _own_classes(target: object) -> list[type]:
    return [*takewhile(lambda kind: not _has_default_features(kind), type(target).__mro__)]


def own_names(target: object) -> set[str]:
    """Return the attributes that a subclass of `ReferenceCluster`, or its object, defines."""
    return {*vars(owner) for owner in (target, *_own_classes(target))}


def inherits_features(target: Any) -> bool:  # noqa: ANN401 - of the user's class
    """Return whether an object has its features only because it subclasses `ReferenceCluster`."""
    if not any(map(_has_default_features, type(target).__mro__[1:])):
        return False
    if any("checkpoint_features" in vars(kind) for kind in _own_classes(target)):
        return False
    return target.checkpoint_features is target._default_features  # noqa: SLF001 - kept for this


def accepts_its_arguments(target: object, method: str, *, is_watched: bool) -> bool:
    """Return whether an attribute can be called as the method of a feature is.

    Under `watch`, the test calls the operations, so they may require further arguments.
    """
    fields = ("node", "container") if method == "read_container" else FEATURE_OPERATIONS[method][1]
    try:
        found = getattr(target, method)
    except Exception:  # noqa: BLE001 - a property of the user's class
        return False
    return accepts(found, fields, may_require_more=is_watched and method not in _FEATURE_READERS)


def accepts(
    function: Callable[..., object], arguments: tuple[str, ...], *, may_require_more: bool = False
) -> bool:
    """Return whether a function can be called with these positional arguments."""
    try:
        if may_require_more:
            signature(function).bind_partial(*arguments)
        else:
            signature(function).bind(*arguments)
    except TypeError:
        return False
    except ValueError:  # A built-in function may have no signature.
        return True
    return True


def declared_features(target: Any, *, is_watched: bool = False) -> frozenset[str]:  # noqa: ANN401 - of the user's class
    """Return the `checkpoint_features` of an object.

    An inherited feature is left out if the object uses the name of a method for something else.

    Raises:
        InvalidFeatures: if one is unknown, or the object lacks one of its methods.
    """
    # A proxy that forwards every attribute has declared nothing itself.
    if getattr_static(target, "checkpoint_features", None) is None:
        return frozenset()
    features = target.checkpoint_features
    if inherits_features(target):
        replaced = own_names(target).intersection(FEATURE_OF)
        unusable = (
            name
            for name in replaced
            if not accepts_its_arguments(target, name, is_watched=is_watched)
        )
        return frozenset(features) - {FEATURE_OF[name] for name in unusable}
    place = f"{type(target).__name__}.checkpoint_features"
    allowed = f"a list with some of {listed(FEATURES)}"
    if isinstance(features, str | Mapping) or not isinstance(features, Collection):
        advice = 'write checkpoint_features = ["deletion"], for example'
        raise InvalidFeatures(place, None, invalid_argument(features), allowed, advice)
    for feature in map(str, features):
        if feature not in FEATURES:
            problem = f"unknown feature {quoted(feature)}"
            advice = did_you_mean(feature, FEATURES, "remove it")
            raise InvalidFeatures(place, None, problem, allowed, advice)
        methods = FEATURES[feature]
        if missing := [name for name in methods if not callable(getattr(target, name, None))]:
            problem = f"{quoted(feature)} is declared, but there is no method {', '.join(missing)}"
            advice = "add what is missing, or remove the feature"
            raise InvalidFeatures(place, None, problem, ", ".join(methods), advice)
    return frozenset(features)


def undeclared_note(method: str) -> str:
    """Return the sentence for a test that calls the method of a feature which is not declared."""
    feature = quoted(FEATURE_OF[method])
    return f"{method}() counts as a helper and is not checked: checkpoint_features lacks {feature}"
