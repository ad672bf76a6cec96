"""Read and write `clusckpt-cluster/1` files: a cluster design in JSON or YAML."""

from pathlib import Path

import msgspec

from clusckpt.files.cluster_checks import cluster_faults
from clusckpt.files.conversion import to_struct
from clusckpt.files.documents import load_document
from clusckpt.files.hive_prefixes import cluster_without_hives
from clusckpt.files.locations import Fault, Source
from clusckpt.files.messages import format_value, quoted
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster


def load_cluster(path: str | Path) -> Cluster:
    """Read and validate a cluster design.

    Raises:
        UnusableInput: The file is not a valid design.

    >>> from importlib.resources import files
    >>> clusters = files("clusckpt").joinpath("data", "clusters")
    >>> load_cluster(str(clusters / "page-example.yaml")).nodes
    ('node 0', 'node 1')
    """
    document = load_document(path)
    return parse_cluster(document.content, document)


def parse_cluster(content: object, source: Source) -> Cluster:
    """Convert parsed JSON or YAML to a validated cluster.

    Args:
        content: The parsed data.
        source: Its origin, for errors: a `Document`, or a `FileLine` if no lines are known.

    Raises:
        UnusableInput: The data is not a valid design.

    >>> from clusckpt.files.locations import FileLine
    >>> plain = {"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}
    >>> parse_cluster(plain, FileLine("a.json")).nodes
    ('N1',)
    """
    check_format(content, CLUSTER_FORMAT, source)
    cluster = cluster_without_hives(to_struct(content, Cluster, source))
    if located := next(cluster_faults(cluster), None):
        raise source.refusal(*located)
    return cluster


def dump_cluster(cluster: Cluster) -> str:
    """Return a cluster as JSON, omitting fields that have their default value."""
    return msgspec.json.format(msgspec.json.encode(cluster), indent=2).decode() + "\n"


def check_format(content: object, expected: str, source: Source) -> None:
    """Check the `format` field. Call this first, so that another format gets a clear error.

    Raises:
        UnusableInput: The document is an object whose `format` is missing or different.
    """
    if not isinstance(content, dict) or content.get("format") == expected:
        return
    advice = "check the file name and the format version"
    if "format" in content:
        problem = f"unexpected format {format_value(content['format'])}"
        raise source.refusal(("format",), Fault(problem, quoted(expected), advice))
    fault = Fault('missing field "format"', quoted(expected), advice)
    raise source.refusal((), fault)
