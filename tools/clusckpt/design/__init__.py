"""Analysis of cluster designs, behind `clusckpt review`.

`collisions` finds resources whose checkpoints can overwrite each other, `coverage` finds missing
checkpoints, and `advice` matches known bad practices. `repairs` proposes changes, which `plans`
verifies on the reference model. `review` combines all of these for one cluster, and `fleet` for
many. `api` has the public functions. Start with `review.report`.
"""
