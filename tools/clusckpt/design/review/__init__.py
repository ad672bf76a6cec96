"""Review one cluster design: read it, find collisions, and report them with repairs.

A review never passes what it does not know. Input that is unreadable or too incomplete to decide a
result is listed, and gives exit status 3 unless a finding fails the review.

`read_design` reads the files, `review_design` analyses them, and `document_of` converts the result
to `clusckpt-review/1`, from which `text` and `formats` render every output. Start with `report`.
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
