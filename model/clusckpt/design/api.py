"""The public functions `clusckpt.review` and `clusckpt.collision_graph`.

Both validate a `Cluster` argument in the same way as a cluster file.
"""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from clusckpt.core.rules import rulebook
from clusckpt.design import collisions
from clusckpt.design.review import ReviewOptions, document_of, read_design, review_design
from clusckpt.design.review.inputs import design_of
from clusckpt.design.review.options import FailOn
from clusckpt.files.cluster_file import parse_cluster
from clusckpt.files.conversion import plain, to_struct
from clusckpt.files.errors import UnusableInput
from clusckpt.files.locations import FileLine
from clusckpt.files.messages import format_value
from clusckpt.importers.native_formats import facts_of_cluster
from clusckpt.oracle.api import named_reading, require_iterable
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import ReviewDocument
from clusckpt_spec.readings import MSCS_PAGE, Reading


def review(
    design: Cluster | str | Path | Iterable[str | Path],
    *more: str | Path,
    witness: bool = False,
    fail: Sequence[str] = (),
    fail_on: str = "two-failures",
    reading: str | Reading = MSCS_PAGE,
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
    terms = ReviewOptions(
        rulebook(named_reading("review", reading)),
        fail_on=to_struct(fail_on, FailOn, FileLine("review")),
        failed=tuple(fail),
    )
    if isinstance(design, Cluster) and not more:
        given = design_of(
            {design.name or "cluster": facts_of_cluster(_validated("review", design))}
        )
    else:
        paths = (
            [*design, *more]
            if isinstance(design, Iterable) and not isinstance(design, str | Mapping)
            else [design, *more]
        )
        files = [path for path in paths if isinstance(path, str | Path)]
        if not files or files != paths:
            source, allowed = "review", "one Cluster, or file paths"
            raise UnusableInput(
                source, None, format_value(design), allowed, 'use review("cluster.yaml")'
            )
        given = read_design(files)
    return document_of(review_design(given, terms), with_witnesses=witness)


def collision_graph(cluster: Cluster) -> collisions.CollisionGraph:
    """Return a networkx DiGraph of resources, keys and nodes (see docs/reference/library.md).

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
    >>> graph = collision_graph(Cluster(CLUSTER_FORMAT, ("N1", "N2"), (), ()))
    >>> [attributes["name"] for _, attributes in graph.nodes(data=True)]
    ['N1', 'N2']

    Raises:
        UnusableInput: if the argument is not a valid cluster.
    """
    return collisions.collision_graph(_validated("collision_graph", cluster))


def _validated(place: str, cluster: Cluster) -> Cluster:
    source = FileLine(place)
    return parse_cluster(plain(cluster, source), source)
