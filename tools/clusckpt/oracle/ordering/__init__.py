"""Stage 2: search for a run of a history. Other traces skip this stage.

The guards of `clusckpt_model.logs` define which runs there are. Start with `linearizability`, which
has the search and knows nothing of clusters.

1. `problem` collects the actions of a history, including those of `rare_events`.
2. `linearizability` finds a run or proves that there is none, with the help of `reasons`.
   If that takes long, `relaxations` tries easier problems.
3. `run_steps` translates the run into steps of the reference model, on which every report is built.
   `broken_guards` describes a rejected line that the model alone would accept.

`search` is for histories that are not timed, if the model rejects the run that the guards propose.
"""

__all__: list[str] = []
