"""Review one cluster design: read it, find collisions, and report them with repairs.

A review never passes what it does not know. Input that is unreadable or too incomplete to decide a
result is listed, and gives exit status 3 unless a finding fails the review.

1. `inputs` reads the files and merges them into one design: `read_design`.
2. `analysis` finds the collisions and losses: `review_design`. It builds the `findings`, the
   warnings from `evidence`, and the list of `missing_input`. Start here.
3. If there is both a design and the cluster's own output, `drift` compares the two.
4. `report` converts the result to `clusckpt-review/1` and prints it. `formats` renders every other
   output from that document.
"""

from clusckpt.design.review.analysis import Review, review_design
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.inputs.merging import Unreadable
from clusckpt.design.review.inputs.review_input import ReviewInput, read_design
from clusckpt.design.review.options import ReviewOptions
from clusckpt.design.review.report.document import document_of
from clusckpt.design.review.report.text import review_text, show_review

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
