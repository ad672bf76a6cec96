"""What a timed log means.

A log conforms if some run takes every line once, in an order that the times allow. Between two
lines, the Cluster service may take *hidden* steps, such as a restore or a capture. Each line and
each hidden step is an action with named guards, which docs/reference/events.md lists with examples.
No hidden step is given a time: a time limit is a deadline that later lines must respect.

Start with `definition`, which collects the actions of a log and searches for a run. The guards are
in four modules:

- `lifetimes`: starts, stops, moves, deaths and crashes
- `data`: writes, reads, restores and captures
- `requests`: the operator's requests, and when their work is over
- `polls`: observed states and owners

They are written with `actions`, over the variables of `cluster`. `moments` has the order of lines.

`clusckpt check` searches the same actions with a faster algorithm, and adds the rarer events, such
as backups. The tests compare the two searches, and replay the runs on the reference model.
"""
