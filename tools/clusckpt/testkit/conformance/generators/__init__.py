"""Where programs come from: random walks, scenarios, pairs of features, and fixed programs.

`walk` chooses each call from the present state of the cluster. `conform` feeds it random bytes, and
the machine bytes that Hypothesis draws. Two more generators add control codes, backups and faults:
fixed scenarios, and *swarm* programs, which enable only a few features each.
`python -m tests.support.benchmarks.generators` lists the bugs that are missed without each of the
three.

`rule_programs` has the programs with which `conform` begins, and `configuration_programs` the fixed
ones for checkpoints, containers, deletion and backups.
"""
