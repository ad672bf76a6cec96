"""Histories: traces whose calls take time, overlap, or have an unknown outcome.

A history conforms if some order of its calls does, as in a linearizability check. Each call takes
effect between `at` and `done`, and clock skew widens that interval towards other clocks.

`expansion` turns the lines into `steps`: plain events, each with an interval. On the way,
`application` replaces `Started` and `Stopped`, and `whole_keys` replaces `exact`. `search` then
looks for an order that a follower accepts, and `reduction` keeps that search small.
"""
