"""The review of a cluster design: read it, find what collides, say it so that it can be acted on.

The one subtle fact: nothing is passed that is not known. What could not be read, and what the
design does not suffice to decide, is listed and makes the exit status 3. Start with `report`;
`document` turns a review into `clusckpt-review/1`, and every other form is made from that.
"""

from clusckpt.design.review.document import document_of
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.inputs import ReviewInput, read_design
from clusckpt.design.review.merging import Unreadable
from clusckpt.design.review.options import Terms
from clusckpt.design.review.report import Review, review_design
from clusckpt.design.review.text import review_text, show_review

__all__ = [
    "Finding",
    "Review",
    "ReviewInput",
    "Terms",
    "Unreadable",
    "document_of",
    "read_design",
    "review_design",
    "review_text",
    "show_review",
]
