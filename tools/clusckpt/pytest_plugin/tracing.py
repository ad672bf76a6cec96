"""Keep Hypothesis from tracing the oracle, which is slow and explains nothing to a user."""

import sys
from contextlib import AbstractContextManager, nullcontext


def untraced() -> AbstractContextManager[None]:
    """Suspend the tracer of Hypothesis, without importing Hypothesis if no test uses it."""
    if "hypothesis" not in sys.modules:
        return nullcontext()
    from clusckpt.testkit import hypothesis_internals  # noqa: PLC0415 - slow to import

    return hypothesis_internals.untraced()
