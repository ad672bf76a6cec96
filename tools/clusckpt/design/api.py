"""The public functions of `clusckpt` that review a design or return its graphs.

All validate a `Cluster` argument in the same way as a cluster file.
"""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from clusckpt.design import collisions
from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import ReviewOptions, document_of, read_design, review_design
from clusckpt.design.review.inputs import ReviewInput, design_of
from clusckpt.design.review.options import FailOn
from clusckpt.files.cluster_file import parse_cluster
from clusckpt.files.conversion import plain, to_struct
from clusckpt.files.errors import UnusableInput
from clusckpt.files.locations import FileLine
from clusckpt.files.messages import format_value
from clusckpt.files.registry_links import with_links_resolved
from clusckpt.files.secondary_output import failed_outputs
from clusckpt.importers.native_formats import facts_of_cluster
from clusckpt.oracle.api import named_reading, require_iterable
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import ReviewDocument
from clusckpt_spec.readings import MSCS_PAGE, Reading

if TYPE_CHECKING:
    import networkx as nx

Design = Cluster | str | Path | Iterable[str | Path]


def review(
    design: Design,
    *more: str | Path,
    witness: bool = False,
    fail: Sequence[str] = (),
    fail_on: str = "two-failures",
    reading: str | Path | Reading = MSCS_PAGE,
    repair: str = "names",
) -> ReviewDocument:
    """Review a cluster, or the files and folders that describe one.

    The keyword arguments are the options of `clusckpt review`, and `status` is its exit status.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
    >>> review(Cluster(CLUSTER_FORMAT, ("N1", "N2"), (), ())).status
    0

    Raises:
        UnusableInput: if a file or an argument cannot be used.
    """
    require_iterable("review", fail, "a list of nodes", 'use fail=["N1"]')
    options = ReviewOptions(
        rulebook(named_reading("review", reading)),
        strategy=to_struct(repair, RepairStrategy, FileLine("review")),
        fail_on=to_struct(fail_on, FailOn, FileLine("review")),
        failed=tuple(fail),
    )
    given = _read("review", design, more)
    with failed_outputs():
        return document_of(review_design(given, options), with_witnesses=witness)


def review_html(
    document: ReviewDocument,
    design: Design,
    *more: str | Path,
    reading: str | Path | Reading | None = None,
) -> str:
    """Render the result of `review` as the page that `clusckpt review --format html` writes.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
    >>> design = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (), ())
    >>> review_html(review(design), design).startswith("<!DOCTYPE html>")
    True

    Args:
        document: the result of `review`, with `witness=True` if the page is to show witnesses.
        design: the reviewed design, from which the map is drawn.
        more: its other files.
        reading: the reading of the review, if that is not one of the named readings.

    Raises:
        UnusableInput: if an argument cannot be used, or the document is about another design.
    """
    from clusckpt.design.review.formats.page import page  # noqa: PLC0415 - slow to import

    place = "review_html"
    advice = "use review_html(review(design, witness=True), design)"
    given = _read(place, design, more)
    if not _is_review_of(document, given.cluster):
        came = "a first argument that is not a review of this design"
        raise UnusableInput(place, None, came, "the result of review for the same design", advice)
    rules = rulebook(named_reading(place, reading or document.reading))
    return page(document, given.cluster, rules, given.hashes)


def _is_review_of(document: object, cluster: Cluster) -> bool:
    names = {resource.name for resource in cluster.resources}
    return (
        isinstance(document, ReviewDocument)
        and document.nodes == cluster.nodes
        and names.issuperset(document.free)
        and all(names.issuperset(finding.resources) for finding in document.findings)
    )


def resource_graph(
    design: Design, *more: str | Path, reading: str | Path | Reading = MSCS_PAGE
) -> "nx.Graph[str]":
    """Return a networkx Graph of resource names, whose edges are the collisions of `review`.

    docs/reference/library.md lists its attributes.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Group
    >>> from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
    >>> pair = (Resource(n, "G", registry_checkpoints=(RegistryCheckpoint("App"),)) for n in "AB")
    >>> graph = resource_graph(Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G"),), (*pair,)))
    >>> [*graph.edges(data="keys")], graph.edges["A", "B"]["certain"]
    ([('A', 'B', 'App')], False)

    Raises:
        UnusableInput: if a file or an argument cannot be used.
    """
    from clusckpt.design.review.resource_graph import graph_of  # noqa: PLC0415 - slow to import

    options = ReviewOptions(rulebook(named_reading("resource_graph", reading)), with_repairs=False)
    given = _read("resource_graph", design, more)
    with failed_outputs():
        return graph_of(review_design(given, options))


def collision_graph(cluster: Design, *more: str | Path) -> "nx.DiGraph[str]":
    """Return a networkx DiGraph of resources, keys and nodes (see docs/reference/library.md).

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
    >>> graph = collision_graph(Cluster(CLUSTER_FORMAT, ("N1", "N2"), (), ()))
    >>> [*graph.nodes(data="kind")]
    [('N1', 'node'), ('N2', 'node')]

    Raises:
        UnusableInput: if the arguments are neither a valid cluster nor files that describe one.
    """
    from clusckpt.design.collisions.writable_graph import with_names  # noqa: PLC0415 - as above

    if isinstance(cluster, Cluster) and not more:
        design = with_links_resolved(_validated("collision_graph", cluster))
    else:
        design = _read("collision_graph", cluster, more).cluster
    return with_names(collisions.collision_graph(design))


def _read(place: str, design: Design, more: Sequence[str | Path]) -> ReviewInput:
    if isinstance(design, Cluster) and not more:
        return design_of({design.name or "cluster": facts_of_cluster(_validated(place, design))})
    paths = (
        [*design, *more]
        if isinstance(design, Iterable) and not isinstance(design, str | Mapping)
        else [design, *more]
    )
    files = [path for path in paths if isinstance(path, str | Path)]
    if not files or files != paths:
        allowed = "one Cluster, or file paths"
        advice = 'pass a path, such as "cluster.yaml"'
        raise UnusableInput(place, None, format_value(design), allowed, advice)
    return read_design(files)


def _validated(place: str, cluster: Cluster) -> Cluster:
    source = FileLine(place)
    return parse_cluster(plain(cluster, source), source)
