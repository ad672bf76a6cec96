"""Decide a trace that has too many states, with a lower and an upper bound on them.

Start with `follower`. `upper_bound` uses a `view` of a few resources, or of `one_value`.
"""
