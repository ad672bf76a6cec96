"""Read the files of a review, and merge them into one design.

Start with `read_design` in `review_input`. `sources` tells a design from the cluster's output.
`merging` merges the facts of several files, and `damaged_rows` decides which rows prevent a pass.
`omitted_roles` finds the roles which refute that a design lists every resource.
"""
