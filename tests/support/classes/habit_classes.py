"""Correct and faulty classes, and proxies, for the tests of habits under `watch`."""
# ruff: noqa: D101, D102, D107

from contextlib import suppress
from functools import partial

from clusckpt import ReferenceCluster
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import RegCreateKeyEx, RegSetValueEx
from tests.support.classes.plain_cluster import PlainCluster

KEY = "Software\\Acme"
WRITE = RegSetValueEx("N1", KEY, "Port", 2)
REQUIRED = ("set_value", "read_key", "online", "offline", "move")


class Correct(PlainCluster):
    def move(self, group, node):
        self._require_up(node)
        super().move(group, node)

    def set_value(self, node, key, name, value):
        self._require_up(node)
        super().set_value(node, key, name, value)

    def _require_up(self, node):
        if node not in self.up:
            message = f"no such node: {node}"
            raise ValueError(message)

    def flush(self):
        self.wait()


class Stale(Correct):
    """It never updates its stored copy."""

    def _save(self, name):
        if not self.copies:
            super()._save(name)


class Lax(Correct):
    """It ignores a call for an unknown or a crashed node."""

    def move(self, group, node):
        with suppress(ValueError):
            super().move(group, node)

    def set_value(self, node, key, name, value):
        with suppress(ValueError):
            super().set_value(node, key, name, value)


class Performs(ReferenceCluster):
    """An override calls `_apply`, so `watch` sees no inner call of `perform` for a lost write."""

    def perform(self, event, **fields):
        return self._apply(event, **fields)

    def _apply(self, event, **fields):
        return super().perform(event, **fields)


class DropsWrites(Performs):
    def _apply(self, event, **fields):
        if event == "RegSetValueEx" or isinstance(event, RegSetValueEx | RegCreateKeyEx):
            return Status.ERROR_SUCCESS
        return super()._apply(event, **fields)


class NeverDeletes(ReferenceCluster):
    checkpoint_features = ("deletion",)

    def delete_resource(self, resource):
        pass

    def create_resource(self, resource, group):
        pass


class Proxy:
    def __init__(self, inner):
        self.inner = inner

    def __getattr__(self, name):
        return getattr(self.inner, name)


class CallingProxy(Proxy):
    """It returns functions of its own, as a proxy that logs each call does."""

    def __getattr__(self, name):
        found = getattr(self.inner, name)
        return partial(found) if callable(found) else found


class Decorator:
    """It passes for its function and learns the instance when it is bound, as one of wrapt does."""

    def __init__(self, function, instance=None):
        self.function, self.instance = function, instance

    @property
    def __class__(self):
        return type(self.function)

    def __getattr__(self, name):
        return getattr(self.function, name)

    def __get__(self, instance, owner=None):
        return Decorator(self.function.__get__(instance, owner), instance)

    def __call__(self, *arguments):
        self.instance.is_decorated = True
        return self.function(*arguments)
