"""Tell the threads of a watched object from those of its test."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from threading import Thread, current_thread
from threading import enumerate as running_threads
from typing import Final
from weakref import WeakKeyDictionary

from clusckpt.pytest_plugin.interception import wrap_function

_STARTED_BY: Final = WeakKeyDictionary[Thread, Thread]()


def _start(start: Callable[[Thread], None], self: Thread) -> None:
    # The parameter has the name that it has in `Thread.start`, which a caller may use as a keyword.
    _STARTED_BY[self] = current_thread()
    start(self)


class Threads:
    """A thread is the object's own if it starts during a call, unless a test's thread starts it.

    Attributes:
        own: the threads of the object.
    """

    def __init__(self, undo: ExitStack) -> None:
        """Record which thread starts which, until `undo` is closed."""
        wrap_function(Thread, "start", _start, undo)
        self.own: set[Thread] = set()
        self._bystanders: set[Thread] | None = None
        self._of_call: set[Thread] = set()

    @property
    def is_in_call(self) -> bool:
        """Whether an operation or a read of `watch` is running."""
        return self._bystanders is not None

    def is_bystander(self, thread: Thread | None) -> bool:
        """Return whether a thread belongs to the test, and did not make the running call."""
        bystanders = self._bystanders or ()
        while thread is not None and thread not in bystanders:
            thread = None if thread in self._of_call else _STARTED_BY.get(thread)
        return thread is not None

    @contextmanager
    def call(self) -> Iterator[None]:
        """Run the object's code. The threads that it starts in this block are its own."""
        self._of_call = {current_thread(), *self.own}
        before = set(running_threads())
        self._bystanders = before - self._of_call
        try:
            yield
        finally:
            started = set(running_threads()) - before
            self.own = (self.own & before) | {t for t in started if not self.is_bystander(t)}
            self._bystanders = None
