"""Systems under test: the implementations that a conformance run can drive.

Start with `system`, which defines the interface. It is implemented by `process` (an adapter that
speaks `clusckpt-adapter/1`), `objects` (a Python object), `console` (a person at a real cluster)
and `model` (the reference model). `rpc.serve` exposes any of them as an adapter.

`methods` maps each event to a method of a Python class. `placement` follows the owners and states
that a class can have, and `preconditions` checks a call in each of them. In the oracle, only
`following.factored` enforces the further promises of a class (`is_class`), and
tests/support/classes/contract_tests.py compares them with a concrete cluster.
"""
