"""An example cluster: one process per node, a quorum directory and timer-driven captures.

It is written from the published checkpoint rules, independently of clusckpt, and imports only the
standard library. Start with `rules.py`, which has one function per rule. `service.py` is the
adapter.
"""
