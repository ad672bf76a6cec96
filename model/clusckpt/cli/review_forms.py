"""The forms of a review that not every run needs: imported when one of them is asked for."""

from collections.abc import Callable, Mapping
from typing import Final

from clusckpt.cli.review_options import ReviewFormat
from clusckpt.design.review import Review
from clusckpt.design.review.formats.diff import diff
from clusckpt.design.review.formats.graphs import dot, graphml
from clusckpt.design.review.formats.markdown import markdown
from clusckpt.design.review.formats.page import page
from clusckpt.design.review.formats.powershell import powershell
from clusckpt.design.review.formats.sarif import sarif
from clusckpt.design.review.formats.svg import svg
from clusckpt.design.review.origins import find_origins
from clusckpt_spec.formats.review import ReviewDocument

FORMS: Final[Mapping[ReviewFormat, Callable[[ReviewDocument, Review], str]]] = {
    ReviewFormat.HTML: lambda told, of: page(told, of.given.cluster, of.terms.rules),
    ReviewFormat.MARKDOWN: lambda told, _: markdown(told),
    ReviewFormat.SARIF: lambda told, of: sarif(told, find_origins(of.given)),
    ReviewFormat.SVG: lambda told, of: svg(told, of.given.cluster),
    ReviewFormat.DOT: lambda told, of: dot(told, of.given.cluster),
    ReviewFormat.GRAPHML: lambda told, of: graphml(told, of.given.cluster),
    ReviewFormat.DIFF: lambda told, of: diff(told, of.given.files),
    ReviewFormat.POWERSHELL: lambda told, of: powershell(told, of.given.cluster),
}
"""The forms that are plain text: each is made from the document and from what it is of."""
