"""Concrete runs and states that show that the proofs are not vacuous.

`witnesses` checks that the runs of `witness_run` and `small_witness_runs` take every action and
meet the premises of every claim. `premises` finds a counterexample without each premise.
`counterexamples` has the runs in which a reading violates a published rule, and `rule_checks`
executes `broken_clusters` to show what each rule excludes. `container_checks` has the runs for the
theorems about key containers.
"""
