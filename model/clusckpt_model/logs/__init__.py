"""What a timed log means.

A log conforms if some run takes every line once, in an order that the times allow. Between two
lines, the Cluster service may take *hidden* steps, such as a restore or a capture. Each line and
each hidden step is an action with named guards.
No hidden step is given a time: a time limit is a deadline that later lines must respect.

Start with `checkpoint_rules`. It has the six guards that state Microsoft's rules.

All other guards are our conventions for reading a log, which says less than the cluster did.
`conventions` describes each with an example, and these modules define them:

- `lifetimes`: starts, stops, moves and crashes
- `failures`: the deaths, failures and failovers that no line states
- `unexplained` and `news`: which polls can show those
- `data`: whose write or read a line is
- `requests`: the operator's requests, and when their work is over
- `polls`: observed states and owners
- `additions`: on which node a checkpoint was added
- `restarts`: when a resource may restart after a restore of the database
- `evidence`: what other lines show about how a run ends, and how long a start or a stop takes

`definition` collects the actions of a log and searches for a run. The guards are written with
`actions`, over the variables that `cluster` declares and `variables` describes. `moments` has the
order of lines, and `placements` follows a resource that is recreated.

`clusckpt check` searches the same actions with a faster algorithm, and adds the rarer events, such
as backups. The tests compare the two searches. Those share the guards, so the guards themselves
are tested with the simulated cluster in tests/support/simulation.
"""
