"""Get the verdict of the rules alone, for tests of what the search and the readings allow.

By default, a short trace is often undecided because it shows too little. Tests of defaults,
wording, recordings and stored files must see that verdict, and so must not use this module.
"""

from contextlib import contextmanager
from unittest.mock import patch

from clusckpt.oracle.conclusion import Doubt, doubt_about


def _no_doubt(*arguments, **options):
    return Doubt(writes=doubt_about(*arguments, **options).writes)


@contextmanager
def without_doubts():
    """Let `check` and `replay` return `Judgement.by_the_rules`. Their reports keep the notes."""
    with (
        patch("clusckpt.checking.trace_check.doubt_about", _no_doubt),
        patch("clusckpt.oracle.api.doubt_about", _no_doubt),
    ):
        yield
