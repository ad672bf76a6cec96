"""Prove the specification with Z3, and check that the proofs are not vacuous.

Start reading at `proving`, then `examples` and `engine`. Other packages may use the names in
`__all__`. They are imported lazily, so that `recheck` can check certificates without loading the
engine.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from clusckpt_proofs.engine import PROVED_READINGS, obligations, prove
    from clusckpt_proofs.proving.obligation import Kind, Obligation, Result, Verdict
    from clusckpt_proofs.queries import check_invariant

__all__ = [
    "PROVED_READINGS",
    "Kind",
    "Obligation",
    "Result",
    "Verdict",
    "check_invariant",
    "obligations",
    "prove",
]

_ORIGINS = {
    "PROVED_READINGS": "engine",
    "obligations": "engine",
    "prove": "engine",
    "check_invariant": "queries",
    "Kind": "proving.obligation",
    "Obligation": "proving.obligation",
    "Result": "proving.obligation",
    "Verdict": "proving.obligation",
}


def __getattr__(name: str) -> object:
    """Import a public name on first use, or raise AttributeError."""
    if name not in _ORIGINS:
        message = f"module {__name__!r} has no attribute {name!r}"
        raise AttributeError(message)
    return getattr(import_module(f"{__name__}.{_ORIGINS[name]}"), name)
