"""Generate the specification documents from the rule register and the Z3 clauses.

The printed formulas are the terms that are proved and executed, in mathematical notation. A test
parses the notation back and compares it with the terms. Start reading at `notation`. Other packages
may use `clauses_text`.
"""

from clusckpt_spec.prose.clauses import clauses_text

__all__ = ["clauses_text"]
