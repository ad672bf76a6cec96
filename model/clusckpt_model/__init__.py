"""The reference model: the checkpointing rules as a program, independent of the Z3 specification.

`steps.step(state, event)` returns the set of outcomes that the rules allow. States are immutable,
so a function that "changes" a state returns a new one.

Read `state` first, then `steps.elementary` (the life cycle of a resource), then `rules` (capture
and restore). Other packages may import any name without a leading underscore. This package depends
only on `clusckpt_spec`.

In docstrings, CKPT-... is the ID of a rule, and A1, A2, ... are IDs of ambiguities
(spec/reference/ambiguities.md). MsCS/... and win32 ... name pages of Microsoft's documentation. A
"product" is an implementation of checkpointing, such as Veritas RegRep.
"""
