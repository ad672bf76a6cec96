"""Generate and load test vectors: event sequences with every result that the rules allow.

Start with `script` and `topics.copies`, which define the inputs. `exploration` and `paths` compute
the allowed results, `mutants` the forbidden ones, and `cases` and `files` assemble the output.
`bundled` reads the committed files.

The output must never depend on the order in which the model returns outcomes.
"""
