"""Stage 2: propose an order for the steps of a history. Other traces skip this stage.

A history conforms if some order of its calls does, as in a linearizability check. Each call takes
effect between `at` and `done`, and clock skew widens that interval towards other clocks.

Start with `linearizability`, which has the algorithm and knows nothing of clusters.

1. `problem` states a linearizability problem for each root, which `roots` solves. The reads and
   writes come from `accesses`, and the restores and captures from `stays` and `transfers`.
   `doubts` lists what the problem leaves out.
2. `plan` proposes orders, which `schedule` merges from the solutions and from `controls`. `search`
   passes them to a follower. Only the model accepts a history, and it also confirms each violation.

A *slot* is one registry value, or the existence of one key. A *stay* is the time that a resource
spends on one node. A *transfer* is a restore or a capture. A step's *rank* is its unique number.
"""

__all__: list[str] = []
