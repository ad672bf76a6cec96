"""Read and write `clusckpt-cluster/1` files: a cluster design in JSON or YAML."""

from contextlib import suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from clusckpt.files.designs.cluster_checks import cluster_faults
from clusckpt.files.designs.design_examples import COMPLETE_DESIGN, WithExamples
from clusckpt.files.designs.design_shorthand import KEY_LISTS, expanded
from clusckpt.files.designs.unquoted_keys import source_doubts
from clusckpt.files.documents import Document, load_document
from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.doubtful_keys import SourceDoubt
from clusckpt.files.keys.written_keys import are_plain, read_key
from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.format_field import check_format
from clusckpt.files.syntax.locations import Location, Source
from clusckpt.files.syntax.source_text import reject_lost_characters
from clusckpt.messages.problems import print_problem
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, RegistryCheckpoint, Resource


def load_cluster(path: str | Path) -> Cluster:
    """Return the validated design in a file.

    A `Cluster` cannot record that YAML has probably split or joined a key, so that gets a warning
    on standard error.

    Args:
        path: a `clusckpt-cluster/1` file in YAML or JSON.

    Raises:
        UnusableInput: The file is not a valid design.

    The package has Microsoft's example of two instances:

    >>> from importlib.resources import files
    >>> from clusckpt import load_cluster, review
    >>> design = load_cluster(files("clusckpt") / "data/clusters/page-example.yaml")
    >>> review(design).findings[0].resources
    ('A[0]', 'A[1]')
    """
    cluster, doubts = parse_design(load_document(path))
    for doubt in doubts:
        if doubt.is_likely:
            details = f"clusckpt: warning: {path}: {doubt.sentence}"
            print_problem(details, "warning: YAML has probably split or joined a key", str(path))
    return cluster


def parse_design(document: Document) -> tuple[Cluster, tuple[SourceDoubt, ...]]:
    """Return the validated cluster of a file, and the doubts about its unquoted keys.

    Raises:
        UnusableInput: The file is not a valid design.
    """
    reject_lost_characters(document.content, document.text, document.path)
    doubts = tuple(source_doubts(document))
    try:
        return parse_cluster(document.content, document), doubts
    except UnusableInput as error:
        # For example, two keys of "Acme, Inc." in one list have the same first fragment.
        if likely := next((doubt for doubt in doubts if doubt.is_likely), None):
            error.add_note(likely.sentence)
        raise


def parse_cluster(content: object, source: Source) -> Cluster:
    """Convert parsed JSON or YAML to a validated cluster.

    Args:
        content: The parsed data.
        source: Its origin, for errors: a `Document`, or a `FileLine` if no lines are known.

    Raises:
        UnusableInput: The data is not a valid design.

    >>> from clusckpt.files.syntax.locations import FileLine
    >>> plain = {"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}
    >>> parse_cluster(plain, FileLine("a.json")).nodes
    ('N1',)
    """
    source = WithExamples(source)
    cluster = _decoded(content, source)
    resources = tuple(
        _with_keys_read(resource, ("resources", index), source)
        for index, resource in enumerate(cluster.resources)
    )
    cluster = replace(cluster, resources=resources)
    if located := next(cluster_faults(cluster), None):
        raise source.refusal(*located)
    return cluster


def _decoded(content: object, source: Source) -> Cluster:
    """Check the fields and their types. An error shows a whole design, as more may be wrong."""
    try:
        check_format(content, CLUSTER_FORMAT, source)
        with suppress(msgspec.ValidationError):  # A large export has nothing to expand.
            return msgspec.convert(content, Cluster)
        return to_struct(expanded(content, source), Cluster, source)
    except UnusableInput as error:
        error.add_note(COMPLETE_DESIGN)
        raise


def _with_keys_read(resource: Resource, parent: Location, source: Source) -> Resource:
    """Replace each written key of a resource with the key that it names."""
    for field in KEY_LISTS:
        written: tuple[RegistryCheckpoint, ...] = getattr(resource, field)
        if are_plain(written):
            continue
        entries = []
        for index, entry in enumerate(written):
            read = read_key(entry.key)
            if read.fault:
                raise source.refusal((*parent, field, index, "key"), read.fault)
            entries.append(replace(entry, key=read.key))
        resource = replace(resource, **{field: tuple(entries)})
    return resource


def dump_cluster(cluster: Cluster) -> str:
    """Return a cluster as JSON, omitting fields that have their default value."""
    return msgspec.json.format(msgspec.json.encode(cluster), indent=2).decode() + "\n"
