"""Every variable of a run. This module only describes them; `cluster` declares them.

A variable is None unless it is set. Those without listed values are either set or not. The last
column has the guards that read a variable, which `conventions` and `checkpoint_rules` describe.
A test compares that column with the guards of real logs.

For example, after `1 Started A N1`, the variable `started on` of A is N1. `2 Started A N2` then
needs a death that no line logs, which sets `died on` for N1. Because of those two, the guard
"two lifetimes" rejects `3 set N1 5`.

| Variable of a group | Values | Set by | Cleared by | Read by |
|---|---|---|---|---|
| owner | a node | the header, and a hidden move | | most guards |
| target | a node, or any | a move request, or a move that is inferred | the change of owner, or a crash | death, request, settled, start, stop, unlogged move |
| left | the node that it was told to leave | a move request | `Started`, a logged end, or a poll of another owner | linger |
| pinned | | a move without a request; for a group without a log, the header and each start | a line of the group, or a failure | unlogged move |
| new owner not yet logged | | a move that stops members without a log, in a group with a log | `Started`, or a poll of the owner | unlogged move |
| unseen move | set, or a stored copy was taken since | a move without a request or a crash, in a group with a log | `Started`, `Stopped`, a poll of the owner, or another move | unlogged move |
| unpolled change | orderly or abrupt | an inferred failover | the poll that shows it | death, late death, settled, unlogged move |
| is steady | | a poll after which none shows a failover | a poll after which one does | unlogged move |
| stays | | a poll after which the next one shows no move | any other poll | unlogged move |
| busy with | the last line that gave it work | a request, a failure, a crash, `Started` or `Stopped` | | settled |

| Variable of a resource | Values | Set by | Cleared by | Read by |
|---|---|---|---|---|
| state | the five states, or deleted | each start, stop and failure | | most guards |
| persistent online | | an online request, or `Started` | an offline request, `Stopped` outside a move, or a death | abandon, request, settled, start, stop, unlogged move |
| restart hold | set, may restart, or stays offline | an offline request, a failure without a restart, or a restore of the database | an online request, or a move; after a restore, also its restart or a crash | request, settled, start, unlogged move |
| must stop | requested, or terminated | a request, the stop of a dependency, or a failure that `Stopped` follows | the end of its run, an online request, or a poll of Online once its dependencies are back | death, dependents, poll, settled, stop, unlogged move |
| cause | a request, or another line | the line that its next start follows | `Started`, an offline request, or an inferred failure | either order |
| start not yet logged | | a hidden start that nobody has requested | a line that shows the start, or the end of its run | abandon, early read, early write, either order, settled, sign of life, two lifetimes |
| started by | the time by which `Started` is due | a line that shows it online before its `Started` | `Started`, a stop, or the end of its run | sign of life, started |
| started on | a node | `Started` | a line that shows the end of that lifetime | request, two lifetimes |
| may stop | | a request after which no line logs its end, or a line that shows it online early | `Started`, or the end of its run | stop |
| may die | set, or on request | `Started`, if a later line needs an end that none logs | the end of its run, or the last such line | death, requested stop |
| leave by | the time by which a request has stopped it | a request after which it logs nothing | a line that shows the end of its lifetime | request |
| usual end | the time by which a requested stop usually ends | an accepted request, in the usual run | the end of its run | deadline |
| unlogged death node | a node | an inferred death | a line that shows the end of that lifetime | death, late death, poll, restore, sign of life, unlogged move |
| died on | for each node: set, or shown only for its group | an inferred death there, or a stop without `Stopped` | a start there, a crash, a logged death, or a poll of it as down there | death, early write, sign of life, two lifetimes |
| gave up on | a node | a polled start that it abandons | a poll of its state, a start, or an online request | start |
| unpolled change | a failure, a failed start or retry, or a stop | an inferred failure or stop | the poll that shows it | death, late death, poll, settled, stop, unlogged move |
| is steady | | a poll after which none shows a failure or a stop | a poll after which one does | death |
| polled | the last polled state of this run | a poll | the end of its run | abandon, poll |
| state before end | its state before its last end, which a poll may still show | a logged end, the end of a stop, or a poll of Failed | a start, a move, or a poll of Offline | poll |

| Variable of a checkpoint | Values | Set by | Cleared by | Read by |
|---|---|---|---|---|
| listed | | the header, or adding it | removing it | restore, sign of life, two lifetimes |
| has copy | | the header, adding it, or a capture | removing or losing the copy | data |
| restored | set, or may be restored again | its restore | the end of that run | capture, early read, early write, either order, restore, sign of life, two lifetimes |
| severed | | the deletion of its root while online | the end of that run | capture |
| missed | the deadline of a change that was not captured | an inferred death or failure | an inferred failover | late death, sign of life |

The table `DEADLINES` has the time by which each change must be captured, and each stop must end.
The guard "deadline" rejects a line that begins after one of them. The other variables hold the data
of each node, stored copy and snapshot, the writes that never returned, and which nodes are down.

Before any search, `group_history.GroupHistory` reads the lines of each group once. No guard reads
its fields. The first four are its results, and the others are what it expects of the next poll.

| Field of a group's history | Values | Set by | Cleared by |
|---|---|---|---|
| `news` | for each poll, what it shows that no line explains | each poll | |
| `crashes` | the nodes that may have crashed unnoticed, and since when | a poll that shows a failover, or an abrupt change without an owner | |
| `evidence` | for each kind of inferred step, the polls that can show it | the end of the log | |
| `without_change` | the polls that rule out a failover just before them | the end of the log | |
| `_polls` | every poll of the group | each poll | |
| `_owner` | the expected owner, or None for any | the header, an accepted move, or a poll of the owner | a move without a target, or another event that can change owners |
| `_polled_owner` | a node | the header, or a poll of the owner | |
| `_crashed` | nodes | a crash | a poll of an owner that is not among them |
| `_down_at` | the line with a failure that would explain a new owner | a logged failure, or a poll of Failed that shows no member running | an accepted start, or a poll of a restart |
| `_restarted_after` | a time at which the owner was still up | a poll of a restart after a failure | |
| `_moves` | the moves that the next poll of the owner may show | a move, unless it returned 5023 | a poll of its target, or one that is too late for it |
| `_successful_move` | a line | a move that returned 0 | a failure, a crash, a poll of Failed, or another event that can change owners |
| `_owner_poll` | the last poll of the owner | such a poll | |
| `_state_poll` | the last poll of a state | such a poll | |
| `_polls_without_owner` | polls | such a poll | a poll of the owner |
| `_failures` | for each member, the line that shows it failed | a logged failure, or a poll of Failed | a line that can restart it, a stop that returned 0, or a poll of another state or owner |
| `_causes` | for each member, the lines that may have given it work | an event that affects it, or a poll of a failure or a failover | a poll of Online while nothing is pending, or a start that returned 0 |
| `_requests` | the starts and stops that may be in progress | such a request | a later poll in which nothing is pending |
| `_may_have_returned` | whether a line can have moved it away and back | an event that names no resource | a poll of the owner |
| `_labels` | for each member, its last polled state | a poll of a state | |
| `_seen_online` | members | a poll of Online while nothing is pending | |
| `_is_stopping` | whether a stop that nobody requested is in progress | the poll that shows it | a poll in which nothing is pending, and each offline member has a cause |
| `_has_arrived` | whether that stop has led to a new owner | a poll of a new owner | the end of that stop |
| `_last_poll_shows_stop` | whether a member may be stopping | a poll of OfflinePending or Pending | a poll of any other state |
"""
# ruff: noqa: E501 - a row of a table cannot be wrapped
