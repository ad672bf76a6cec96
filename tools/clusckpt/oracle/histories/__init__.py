"""Histories: traces whose calls take time, overlap, or have an unknown outcome.

A history conforms if some order of its calls does, as in a linearizability check. Each call takes
effect between `at` and `done`, and clock skew widens that interval towards other clocks.

Start with `linearizability`, which has the algorithm and knows nothing of clusters.

1. `expansion` turns the lines into `steps`: plain events, each with an interval. On the way,
   `application` replaces `Started` and `Stopped`, and `whole_keys` replaces `exact`.
2. `roots` states a linearizability problem for each root. It takes the reads and writes from
   `accesses`, and the restores and captures from `runs` and `sections`.
3. `plan` merges the solutions into one order, and `search` has the reference model follow it.
   Only the model accepts a history, and it also confirms and describes each violation.
"""
