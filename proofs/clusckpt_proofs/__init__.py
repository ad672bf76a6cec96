"""Prove the specification with Z3, and check that the proofs are not vacuous.

Start reading at `proving`, then `examples` and `engine`. Other packages may use the names in
`__all__`. They are imported lazily, so that `recheck` can check certificates without loading the
engine.
"""

lazy from clusckpt_proofs.engine import PROVED_READINGS, obligations, prove
lazy from clusckpt_proofs.proving.obligation import Kind, Obligation, Result, Verdict
lazy from clusckpt_proofs.queries import check_invariant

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
