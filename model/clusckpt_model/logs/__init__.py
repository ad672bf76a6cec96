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
- `unexplained`, `group_history` and `news`: which polls can show those
- `data`: whose write or read a line is
- `requests`: the operator's requests
- `work_in_progress`: when their work is over
- `polls`: observed states and owners
- `additions`: on which node a checkpoint was added
- `restarts`: when a resource may restart after a restore of the database
- `times`, `statuses`: the lengths that we assume, and what a status says
- `gaps`: the further guards of the usual run, which a pass needs
- `evidence`: what other lines show about how a lifetime ends, and how long a start or a stop takes

Examples give each line as its time in seconds, followed by what it says. A is a resource of the
group G, which begins on N1. It checkpoints a key with one value, which begins as 1 on N1.

- `2 set N1 5`: at second 2, the value is set to 5 on N1.
- `9 Started A N2 1`: A starts on N2, and reads the value as 1. `Stopped` is written alike.
- `3 poll A Failed`, `3 poll G N2`: a poll shows this state, or this owner.
- `4 poll G Pending N2`: a poll shows both the state and the owner.
- `3 NodeJoin N1`, `3 FailClusterResource A`: any other event, with its node or resource.
- `1 online A 0`, `1 move G N2 0`: a request that returns the status 0.

In this package, *conforms* and *violates* say what the guards allow. `check` can leave either
undecided, for example because of a gap.

`definition` collects the actions of a log and searches for a run. The guards are written with
`actions`, over the variables that `cluster` declares and `variables` describes. `moments` has the
order of lines, and `placements` follows a resource that is recreated.

`clusckpt check` searches the same actions with a faster algorithm, and adds the rarer events, such
as backups. The tests compare the two searches. Those share the guards, so the guards themselves
are tested with the simulated cluster in tests/support/simulation.
"""
