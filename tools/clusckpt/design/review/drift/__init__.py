"""Compare a design with the cluster's own output.

`differences` lists where they differ. `versions` builds the real cluster, the designed one and
their union, and `attribution` alone decides which of them a finding is about. The union exists
nowhere, so it gets no plan and no warning. The real cluster (`real_cluster`) has a review of its
own, from which the repair script is rendered, and `design_repairs` repairs the rest in the design.
In the script, formats/templates/check.ps1 checks all repairs before the first change.

With complete output, the script has the same steps as for the output alone, except for facts that
only a design gives, and for collisions inside a finding that a baseline accepts. If two complete
listings differ, it repairs a finding only if one listing has all of it.
"""
