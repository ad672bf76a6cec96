"""Benchmarks, each run with `python -m`. They print timings and assert nothing about them."""
