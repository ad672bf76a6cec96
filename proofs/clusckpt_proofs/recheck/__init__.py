"""Check certificates independently: `python -m clusckpt_proofs.recheck DIRECTORY`.

This package uses the specification, Z3 and cvc5, and never imports the engine that wrote the
certificates. Start reading at `records`, which defines the format, then `checking`.
"""
