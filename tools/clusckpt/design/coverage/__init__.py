"""Checkpoint coverage: do the keys that an application needs follow it to another node?

`checkpoints` indexes who checkpoints what, `sql_server` finds the keys of SQL Server instances,
`gaps` reports needed keys that are not covered, and `failover` runs moves on the reference model.
"""
