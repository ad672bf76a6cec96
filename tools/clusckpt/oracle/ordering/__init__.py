"""Stage 2: search for a run of a history. A trace whose times cannot matter skips this stage.

A *history* is a trace whose file does not give the order, or the outcome, of every call. The guards
of `clusckpt_model.logs` define which runs are allowed. Start with `linearizability`, which has the
search and knows almost nothing of clusters.

1. `problem` collects the actions of a history, including those of `rare_events`,
   `service_steps` and `early_restores`.
2. `linearizability` finds a run or proves that there is none, with the help of `reasons` and
   `failures`. If that takes long, `relaxations` tries easier problems.
3. `run_steps` translates the run into steps of the reference model, on which every report is built.
   `broken_guards` describes a rejected line that the model alone would accept. `inferences` lists
   the failures and failovers that a run needs.

`decision.histories` calls all of these, and `decision.engines` says what a search proves.

A timed log can be `undecided` in these cases:

- The search runs out of budget. That can happen in a log of requests and polls with 60 lines, if a
  member of a group of three has failed. Check the application's lines alone, or raise `--budget`.
  It can even happen in 20 lines, if instances share a key and the log has both stored copies and
  writes that never returned.
- Calls overlap, and the log adds a checkpoint as raw bytes, which the guards cover only in part.
  That also applies to a trace with `skew` or an unknown outcome, and to a late capture in a busy
  trace with `at`.
- The reading replicates, and the log has more than about 200 different values.
- The model rejects the status of a rare call, such as a backup, or an internal step, while another
  call overlaps it.

A report's other readings get less work, so they may be `undecided`. `--reading` gives one of them
the whole budget.

Where resources share a key, an early restore could explain any loss. In a timed log of more than
eight lines, `check` therefore does not try the open choices A30 and A31 for a key that is in use.

A wrong value after a restore of the database takes about nine times more work to reject if that
value alternates between two numbers, so a long log can be undecided. Without `done`, a restore of
the database is undecided with 12 independent resources in one group, or with 7 that are polled as
pending.

A log that recreates a resource in another group can be undecided if creations, backups or restores
overlap each other, or have an unknown outcome.

In these rare cases a correct log is rejected, and in the last three it violates:

- A resource was recreated in another group, or a restore brought it back, and its stop overlaps
  that call. Wait longer than `skew` before the stop.
- A group began to fail back before the time of the `NodeJoin` line. Give the join an `at` from when
  the node began to join, and a `done`.
- A start that no line shows restored a key and failed. A later blocked restore left that data in
  place. Poll during starts, so that a line shows the failed one.
- A container was added under another RSA provider than that of its `CryptGenKey` line. Name one
  provider in both lines.
- A log with internal steps has a capture after `Died`, or the stop of a dependency before a
  failover. Remove the internal steps, and check again.
"""

__all__: list[str] = []
