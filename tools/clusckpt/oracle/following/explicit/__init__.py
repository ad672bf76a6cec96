"""A set of states as a plain list. This is the definition that `factored` must agree with.

`line` applies one trace line, and `observation` compares its observation with a state.
"""
