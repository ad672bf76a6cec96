"""Tools for testing an implementation against the rules, and for testing those tools.

Start with `api.conform`. `conformance` generates and checks test programs, and `systems` runs them
on an implementation. `vectors` generates the test vectors. `planted` defines deliberately incorrect
models, and `gallery` checks that a conformance run detects them. `predictions` has the verdicts
for the bundled traces, and `rule_table` lists what tests each rule. `hypothesis_internals`
has every use of private names of Hypothesis.
"""

from typing import Final

MAX_SHRINKS: Final = 100
"""The default limit on the resets that shrink one failure."""

MAX_SHRINKS_OF_A_CLASS: Final = 1000
"""The same for a Python class, whose resets are cheap."""
