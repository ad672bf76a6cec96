"""Where programs come from: random walks, scenarios, pairs of features, and fixed programs.

`walk` chooses each call from the present state of the cluster. `conform` feeds it random bytes, and
the machine bytes that Hypothesis draws. Two more generators add control codes, backups and faults:
fixed scenarios, and *swarm* programs, which enable only a few features each.
`python -m tests.benchmarks.generators` lists the bugs that are missed without each of the
three.

`rule_programs` has the programs with which `conform` begins. `duty_programs` has the next ones,
which check each duty in each of the `shapes`. `configuration_programs` has longer histories of
checkpoints, containers, deletion and backups. `awkward_data` has unusual names and data, which
`updates` changes and deletes. `large_programs` looks for limits on sizes.

These rare bugs can pass; ../../README.md has the commoner ones:

- After a program's 16th call, `conform` can miss a stray subkey that appears and disappears within
  one series of writes and waits, unless the adapter returns whole trees.
- A write buffer passes if `state` or `owner` flushes it, because even a program that reads only at
  its end asks for those. So does a buffer that holds only deletions of keys.
- The fixed programs expect `fail` to leave a group on its node. Without such a `fail`, a short run
  can miss a bug of a capture or of a shared key.
- A service that stops during the last program of `conform` passes. Only refusals in two programs
  lead to a check.
- No generated test gives one resource two key containers that differ only in type and provider, so
  a store that confuses them passes. The tests cannot add such a pair, because adapters clear only
  the containers that `--dry-run` lists.
- A store that compares names in lower case passes, although it confuses letters such as the ohm
  sign and omega. No test uses them, because we do not know how Windows compares them.
- With `punctuation-in-names` excluded, the quick suite is undecided, because the keys of its cases
  have hyphens. Use the random suite. Likewise, a kind of input that matches your key prefix or a
  machine's first root excludes all awkward data.
- Without whole trees, an adapter that omits a root's key can hide its loss. Only values below an
  answered root are compared with the request.
"""
