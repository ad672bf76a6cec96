"""Histories: traces whose calls take time, overlap, or have an unknown outcome.

A history conforms if some order of its calls does, as in a linearizability check. Each call takes
effect between `at` and `done`, and clock skew widens that interval towards other clocks.

Start with `linearizability`, which has the algorithm and knows nothing of clusters.

1. `expansion` turns the lines into `steps`: plain events, each with an interval. On the way,
   `application` replaces `Started` and `Stopped`, and `whole_keys` replaces `exact`.
2. `problem` states a linearizability problem for each root, which `roots` solves. The reads and
   writes come from `accesses`, and the restores and captures from `stays` and `transfers`.
   `doubts` lists what the problem leaves out.
3. `plan` proposes orders, which `schedule` merges from the solutions and from `controls`. `search`
   has the reference model follow them. Only the model accepts a history, and it also confirms and
   describes each violation.
"""
