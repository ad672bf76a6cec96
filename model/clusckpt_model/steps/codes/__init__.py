"""The checkpoint control codes, modelled down to their 32-bit numbers and buffer contents.

Start with `dispatch`; its `control_resource` is the entry point. `call` parses the input, and
`changes` implements the ADD and DELETE codes.
"""

from clusckpt_model.steps.codes.dispatch import control_resource

__all__ = ["control_resource"]
