"""The gallery: the conformance kit run on implementations with a bug, and on odd ones.

Start by reading `exhibit`; `showing` runs the kit on them.
"""

from clusckpt.testkit.gallery.case import UNSEEN, Exhibit
from clusckpt.testkit.gallery.result import gallery_report
from clusckpt.testkit.gallery.runner import EXHIBITS, shown
from clusckpt_spec.formats.gallery import GalleryReport, Kind, Showing

__all__ = [
    "EXHIBITS",
    "UNSEEN",
    "Exhibit",
    "GalleryReport",
    "Kind",
    "Showing",
    "gallery_report",
    "shown",
]
