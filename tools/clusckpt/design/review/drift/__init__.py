"""Compare a design with the cluster's own output.

`differences` lists where they differ. `versions` builds the three clusters of
docs/reference/design-and-output.md, and `attribution` alone decides which of them a finding is
about. Their union exists nowhere, so it gets no plan and no warning. The real cluster
(`real_cluster`) has a review of its own, from which the repair script is rendered, and
`design_repairs` repairs the rest in the design. In the script, formats/templates/check.ps1 checks
all repairs before the first change.
"""
