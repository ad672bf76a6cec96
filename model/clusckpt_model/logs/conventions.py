"""The guards that interpret a log. They are our conventions, and not rules of Windows.

This module only describes them; the package's docstring says where each is defined. Each entry ends
with a log that only this guard rejects, which a test checks. The package's docstring explains the
notation, and docs/reference/logs.md the pending time and the detection time. Here, B is a resource
of another group on N2 that checkpoints the same key as A, and a request without a status returns
997 (ERROR_IO_PENDING).

- After a death that no line logs, a poll of `Online` could still be about the lifetime that died.
  So it excuses neither a lost write nor a write that survives the next start, unless it also has
  the new owner.
- For the same reason, a poll of `OnlinePending` needs the new owner if it comes just after one
  `Started` and does not lead directly to the next. So does a poll of `Pending` just after
  `Stopped`.
- A move is not a request to come online, and need not lead to a start on its target, because that
  start may fail.
- The capture delay does not apply to a write during a start, or to a write that a stop follows
  within the delay. The save at the stop covers both.
- After a failure, a read on a node that the group may have left can show old data.
- If a group is `Failed` because of another member, the application may be taken for dead, and its
  later writes for offline changes. A poll of each resource avoids that.
- A resource that fails at a control code may have failed for another reason, so a timed log does
  not test rule 7.

order:
    A line comes after every line that ended before it began.
    Example: `1 Started A N1`, `2 read N1 5`, `3 set N1 5`

deadline:
    A change that is made while the resource is online is captured within the capture delay. A stop
    ends within the pending time of `Stopped`.
    Example: `1 Started A N1`, `2 set N1 5`, `600 NodeCrash N1`, `601 Started A N2 1`

unknown:
    A call that never returned takes effect at most once. A write does so before the lifetimes that
    cover its key have ended. If none covers it, it does so before its node crashes.
    Example: `1 Started A N1`, `2 set N1 5 unknown`, `3 Stopped A N1`, `4 poll A Offline`,
    `5 read N1 1`, `6 read N1 5`

start:
    A start begins on the owner. It needs a request, or a later line that confirms it.
    Example: `1 poll A OnlinePending`

started:
    `Started` ends a start on the node that it names. The dependencies are online by then.
    Example: `1 Started A N1`, `2 Started A N2`, `3 Stopped A N1`

early read:
    A read can see the restored data at most the pending time before `Started`, unless the start was
    polled or requested.
    Example: `1 read N2 1`, `900 Started A N2`

early write:
    A write before `Started` precedes the restore, which overwrites it. It can follow the restore
    only if it overlaps `Started`, if the start was polled or requested, or if another running
    instance covers the key.
    Example: `1 set N1 5`, `2 Started A N1 5`

either order:
    `Started` does not see the restore of an instance that starts later. It may if the two start
    within a second, or after a logged request, failure or crash.
    Example: `1 Started A N1 2`, `60 Started B N1 2`

abandon:
    A start leads to a `Started` line. It can end without one if it was polled, or if it was
    requested and a line logs its failure or a crash.
    Example: `1 set N1 5`, `2 read N1 1`, `3 poll A Offline`, `4 Started A N1`

stopped:
    `Stopped` follows `Started` on the same node.
    Example: `1 Stopped A N1`

stop:
    A stop begins at `Stopped`, or after a request. A log may end between a request to stop and its
    `Stopped`. After a request that was accepted, a lifetime may also stop without that line.
    Example: `1 online A`, `2 poll A Online`, `3 poll A Offline`

death:
    A lifetime dies without a line only if it has no `Stopped`, and a later start, stop or poll
    needs it to have ended. Resources of its group that log nothing may die with it. Any other
    failure needs a poll that the logged requests and failures do not explain.
    Example: `1 online A 0`, `2 set N1 5`, `3 poll A Online`, `4 move G N2`, `5 poll G N2`,
    `6 poll A Failed`, `7 poll A Online`, `8 read N2 1`

sign of life:
    Until a line shows its death, a lifetime is alive at each write or read of its keys on its node.
    A key that another running instance covers does not count. It is also alive until the detection
    time before a poll of `Online`, unless the next `Started` follows within the pending time.
    A polled start on its node that logs no `Started` is that lifetime, if it writes or lasts.
    Example: `1 Started A N1`, `2 set N1 5`, `600 set N1 6`, `601 Started A N2 1`

two lifetimes:
    A lifetime without a logged end does not write, or return from a write, while its resource runs
    on another node.
    Example: `1 Started A N1`, `2 Started A N2`, `3 set N1 5`

unlogged move:
    A group moves on request, or after a crash or a failure. If one of its applications keeps a log,
    it may also move once between two lines about it. Otherwise it may fail over just before a poll
    that `unexplained` singles out. If a checkpoint is added after a move that no line states, a
    line must show that node before the group moves again; see `additions`.
    Example: `1 online A 0`, `2 read N2 1`, `3 poll A Online`

arrival:
    Within the pending time after a move returned 0, a poll shows its target, unless a failure, a
    crash or a `Started` line explains another owner.
    Example: `1 online A 0`, `2 move G N2 0`, `3 poll G N1`, `900 Started A N1`

poll:
    A poll shows the present state. It may show `Online` before `Started`, `OnlinePending` after it,
    and `OfflinePending` before `Stopped`. It may show the earlier state for the detection time
    after a crash or a death, until a poll has shown that end.
    Example: `1 Started A N1`, `2 poll A Offline`, `3 Stopped A N1`

failover:
    A node that has been down for longer than the detection time owns no group that another node can
    host.
    Example: `1 NodeCrash N1`, `100 poll G N1`

linger:
    A stopped group does not stay for longer than the pending time on the node that it was told to
    leave, and then start there again.
    Example: `1 Started A N1`, `2 move G N2`, `3 Stopped A N1`, `500 poll G N1`,
    `501 poll A Offline`, `600 Started A N1`

request:
    A request has a status that the state allows. Status 0 with `done` means that the request was
    carried out. An application that is asked to stop, and never logs its end, stops within the
    pending time.
    Example: `1 Started A N1`, `2 move G N2`, `300 set N1 5`

settled:
    Resources that log nothing have finished the work of a line when that line ends, unless later
    lines show otherwise. After a restore of the database, they stay offline, or restart by the
    deadline that `restarts` defines.
    Example: `1 online A`, `300 set N1 5`, `301 read N1 1`

crash:
    Only a node that is up crashes. `Started` implies that its node has joined again.
    Example: `1 NodeCrash N1`, `2 NodeCrash N1`

join:
    Only a node that is down joins.
    Example: `1 NodeJoin N1`
"""
