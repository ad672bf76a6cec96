"""Stage 2: search for a run of a history. A trace whose times cannot matter skips this stage.

A *history* is a trace whose file does not give the order, or the outcome, of every call. The guards
of `clusckpt_model.logs` define which runs are allowed. Start with `linearizability`, which has the
search and knows almost nothing of clusters.

1. `problem` collects the actions of a history, including those of `rare_events`,
   `service_steps` and `early_restores`.
2. `linearizability` finds a run or proves that there is none, with the help of `reasons` and
   `failures`. If that takes long, `relaxations` tries easier problems.
3. `run_steps` translates the run into steps of the reference model, on which every report is built.
   `broken_guards` describes a rejected line that the model alone would accept. `inferences` lists
   the failures and failovers that a run needs.

`decision.histories` calls all of these, and `decision.engines` says what a search proves.
"""

__all__: list[str] = []
