"""Systems under test: the implementations that a conformance run can drive.

Start with `system`, which defines the interface. It is implemented by `process` (an adapter that
speaks `clusckpt-adapter/1`), `objects` (a Python object), `console` (a person at a real cluster)
and `model` (the reference model). `rpc.serve` exposes any of them as an adapter.
"""
