"""Mutation testing: check that errors in the actions of the transition system are detected.

A mutant is killed by a failed obligation of the engine, or a disagreement with the reference
model. Start reading at `finite.clause`, then `operators` and `classification`. `python -m
clusckpt_proofs.mutation` prints the score. Other packages may use the names in `__all__`.

The obligations about a single step are first evaluated in a finite scope, for speed. A mutant that
passes them and agrees with the model is put into the specification, and the engine discharges every
obligation that can depend on it. `--quick` does not repeat the single-step obligations there. A
mutant that omits a frame condition cannot be written as a clause, so it gets only the first two
checks. A wrong clause fails an obligation even if it cannot be built or executed.
"""

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.score import Score, run_mutation_tests
from clusckpt_proofs.mutation.tasks import Task, plan_tasks

__all__ = ["Fate", "Score", "Task", "plan_tasks", "run_mutation_tests"]
