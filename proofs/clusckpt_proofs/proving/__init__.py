"""Define proof obligations, and discharge them with Z3 for clusters of any size.

Start reading at `obligation`, which has the data types. `unbounded`, `liveness` and `schedules`
state the obligations, `batches` discharges them, and `stratification` checks that they are
decidable. `decode` and `runs` turn a solver's model into a counterexample and its record.
"""
