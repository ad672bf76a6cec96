"""The gallery: test the conformance kit on planted bugs and valid variants (`clusckpt gallery`).

Start with `case`, which defines a test case. `model_cases`, `cluster_cases` and `generated` list
the cases, `runner` runs the kit on them, and `result` builds the report.
"""

from clusckpt.testkit.gallery.case import UNOBSERVABLE, GalleryCase
from clusckpt.testkit.gallery.result import gallery_report
from clusckpt.testkit.gallery.runner import GALLERY_CASES, run_case
from clusckpt_spec.formats.gallery import GalleryReport, Kind, Showing

__all__ = [
    "GALLERY_CASES",
    "UNOBSERVABLE",
    "GalleryCase",
    "GalleryReport",
    "Kind",
    "Showing",
    "gallery_report",
    "run_case",
]
