"""Review thousands of clusters, in local processes or on a Dask cluster.

A cluster that cannot be read, or whose review fails, gets a result row like any other, so one bad
file does not stop the run. Start with `results.review_fleet`. `discovery` finds the clusters,
`processes` and `scheduler` run `worker` on each, `results` stores the rows, and `summary` sums up.
"""
