"""Trace minimization: reduce a violating trace to a slice, the lines that reproduce the violation.

Start with `minimize`, which `slices` applies to a report. `trials` and `origins` define what counts
as the same violation, `dependencies` finds the lines that can affect it, and `shrinking` has the
generic delta debugging, which the conformance kit also uses.
"""
