"""Evaluate Z3 terms and clauses in a finite scope, for mutation testing and for user queries.

Start reading at `conditions`, then `evaluation` and `interpretation`. Other packages may import any
public name.
"""
