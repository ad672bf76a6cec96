"""Where programs come from: random walks, scenarios, pairs of features, and fixed programs.

`walk` chooses each call from the present state of the cluster. `conform` feeds it random bytes, and
the machine bytes that Hypothesis draws. Two more generators add control codes, backups and faults:
fixed scenarios, and *swarm* programs, which enable only a few features each.
`python -m tests.support.benchmarks.generators` lists the bugs that are missed without each of the
three.

`rule_programs` has the programs with which `conform` begins. `duty_programs` has the next ones,
which check each duty in each of the `shapes`. `configuration_programs` has longer histories of
checkpoints, containers, deletion and backups.
"""
