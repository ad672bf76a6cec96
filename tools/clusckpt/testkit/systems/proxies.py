"""Look behind a proxy, for `watch`. Generated tests take a proxy for a class without features."""

from collections.abc import Collection
from contextlib import suppress
from inspect import getattr_static
from typing import Final

from clusckpt.testkit.systems.methods import (
    FEATURES,
    REQUIRED,
    accepts_its_arguments,
    declared_features,
)

_MAX_PROXIES: Final = 4
"""How many nested proxies are searched."""


def inner_object(target: object, depth: int = _MAX_PROXIES) -> object:
    """Return the one system to which an object forwards its calls, or else the object itself."""
    candidates = [getattr(getattr(target, name, None), "__self__", None) for name in REQUIRED]
    if hasattr(type(target), "__getattr__"):  # It may wrap each method in a function of its own.
        with suppress(TypeError):  # It has slots.
            candidates += vars(target).values()
    if depth:
        proxies = [entry for entry in candidates if hasattr(type(entry), "__getattr__")]
        candidates += [inner_object(proxy, depth - 1) for proxy in proxies if proxy is not target]
    systems = {
        id(candidate): candidate
        for candidate in candidates
        if candidate is not target and all(hasattr(type(candidate), name) for name in REQUIRED)
    }
    return systems.popitem()[1] if len(systems) == 1 else target


def watched_features(target: object) -> frozenset[str]:
    """Return the features that an object declares, or that it forwards with all their methods."""
    if getattr_static(target, "checkpoint_features", None) is not None:
        return declared_features(target, is_watched=True)
    inner = inner_object(target)
    forwarded: Collection[str] = declared_features(inner, is_watched=True)
    if inner is target:
        with suppress(Exception):  # A proxy may raise an error of its own.
            forwarded = FEATURES.keys() & target.checkpoint_features  # type: ignore[attr-defined]
    return frozenset(
        feature
        for feature in forwarded
        if all(accepts_its_arguments(target, name, is_watched=True) for name in FEATURES[feature])
    )
