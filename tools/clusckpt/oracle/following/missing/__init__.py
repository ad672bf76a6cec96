"""Check a log whose header declares that some kinds of events are missing.

A follower tracks one run: the lines in one order, with the events assumed so far (`run`). If the
next line does not match, it tries these in turn:

1. Events next to the line, inferred from its observation (`inference`).
2. Arguments that no missing event can explain the line, for a cluster of any size (`impossible`).
3. A best-first search that inserts events earlier and revises earlier choices (`backtracking`).
4. For a small cluster, every sequence of missing events between all lines (`exhaustive`).

Only 2 and 4 can show a violation. If no step succeeds, the verdict is undecided.
"""
