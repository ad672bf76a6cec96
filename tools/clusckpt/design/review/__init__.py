"""Review one cluster design: read it, find collisions, and report them with repairs.

A review never passes what it does not know. Input that is unreadable or too incomplete to decide a
result is listed, and gives exit status 3 unless a finding fails the review.

`read_design` reads the files, `review_design` analyses them, and `document_of` converts the result
to `clusckpt-review/1`, from which `text` and `formats` render every output. Start with `report`.

`merging` merges the facts of several files, and `damaged_rows` decides which rows prevent a pass.
`omitted_roles` finds the roles which refute that a design lists every resource.

`sources` tells a design from the cluster's output, and `differences` compares them. Given both,
`versions` builds the three clusters of docs/reference/design-and-output.md, and `attribution` alone
decides which of them a finding is about. Their union exists nowhere, so it gets no plan and no
warning. The real cluster (`real_cluster`) has a review of its own, from which the repair script is
rendered, and `design_repairs` repairs the rest in the design. In the script,
formats/templates/check.ps1 checks all repairs before the first change.
"""

from clusckpt.design.review.document import document_of
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.inputs import ReviewInput, read_design
from clusckpt.design.review.merging import Unreadable
from clusckpt.design.review.options import ReviewOptions
from clusckpt.design.review.report import Review, review_design
from clusckpt.design.review.text import review_text, show_review

__all__ = [
    "Finding",
    "Review",
    "ReviewInput",
    "ReviewOptions",
    "Unreadable",
    "document_of",
    "read_design",
    "review_design",
    "review_text",
    "show_review",
]
