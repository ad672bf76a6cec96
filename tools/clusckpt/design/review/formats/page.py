"""Render a review as a single HTML file, with a witness diagram for each finding.

The report is readable without JavaScript. Its scripts draw the map, filter findings and show node
failures. Cytoscape.js, which draws the map, is embedded with its licence.

A witness includes everything in the two groups, so its diagram is reduced to the two checkpoints.
"""

import dataclasses
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256
from importlib import metadata
from itertools import islice
from typing import Final

import msgspec

from clusckpt.design.review.evidence import ALERTS
from clusckpt.design.review.formats.design_map import design_map
from clusckpt.design.review.formats.record import Record
from clusckpt.design.review.formats.summary import SYMBOLS, summary_of
from clusckpt.design.review.formats.svg import STYLE as MAP_STYLE
from clusckpt.design.review.formats.svg import picture_of
from clusckpt.design.review.report.descriptions import (
    MAY_READ,
    NO_COLLISION,
    NO_COLLISION_MEANS,
    NOT_CAPTURED,
    READING_MEANS,
    SEVERITY_TEXT,
    advice_sections,
    collection_commands,
    edit_text,
    failover_text,
    failovers_by_urgency,
    is_about_container,
    not_known_names,
    possible_readers,
    unread_sections,
    without_finding,
)
from clusckpt.design.review.report.difference_text import (
    DIFFERENCES,
    finding_preface,
    other_differences,
    risk_text,
    standing,
)
from clusckpt.design.review.report.placements import Placements
from clusckpt.design.review.report.text import PREFERENCE_NOTE, failure_row
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.messages.text import escaped
from clusckpt.reporting.diagram_builder import build_diagram
from clusckpt.reporting.figure import SCRIPT, STYLE, Figure, figure
from clusckpt.reporting.html_frame import PAGE_STYLES, render_template, report_date
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.review import SEVERITIES, Finding, ReviewDocument, Root, Severity
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.register import rule


def witness_figure(finding: Finding, rules: Rulebook) -> Figure | None:
    """Return the diagram of a finding's witness with the loss marked, or None if it has none.

    Args:
        finding: the finding; the witness is for its first conflict.
        rules: the rules under which the witness ran.
    """
    if finding.witness is None:
        return None
    trace = parse_trace(finding.witness.trace, "witness")
    header = _reduced_header(trace.header, finding.conflicts[0].roots)
    name = f"run-{finding.fingerprint}"
    diagram = build_diagram(header, trace.lines, rules)
    *earlier, last = diagram.steps
    loss = f"the data of {finding.witness.replaced} on {finding.witness.node}"
    diagram = dataclasses.replace(diagram, steps=(*earlier, dataclasses.replace(last, loss=loss)))
    return figure(name, diagram, marked=len(trace.lines), is_recorded=False)


def _reduced_header(header: Header, roots: tuple[Root, Root]) -> Header:
    """Reduce a trace header to two checkpoints and their resources, keys and nodes."""
    kept = {fold(text) for root in roots for text in (root.root, root.given)}
    registry = {
        node: {key: tree for key, tree in held.items() if fold(key) in kept}
        for node, held in header.registry.items()
    }
    return msgspec.structs.replace(
        header, cluster=_reduced_cluster(header.cluster, roots), registry=registry
    )


def _reduced_cluster(cluster: Cluster, roots: tuple[Root, Root]) -> Cluster:
    owners = {fold(group.owner or "") for group in cluster.groups}
    given = {fold(root.resource): fold(root.given) for root in roots}
    return msgspec.structs.replace(
        cluster,
        nodes=tuple(node for node in cluster.nodes if fold(node) in owners),
        groups=tuple(Group(group.name, group.owner) for group in cluster.groups),
        resources=tuple(
            _with_one_root(resource, given[fold(resource.name)])
            for resource in cluster.resources
            if fold(resource.name) in given
        ),
    )


def _with_one_root(resource: Resource, given: Folded) -> Resource:
    return msgspec.structs.replace(
        resource,
        possible_owners=None,
        dependencies=(),
        dependency_sets=None,
        registry_checkpoints=tuple(
            entry for entry in resource.registry_checkpoints if fold(entry.key) == given
        ),
        crypto_checkpoints=tuple(
            container for container in resource.crypto_checkpoints if fold(container) == given
        ),
    )


MAX_FINDINGS: Final = 500
"""Limit on the findings in the report. It counts the others and names a format that lists them."""

MAX_ROWS: Final = 2_000
"""Limit on the checkpoints, and on the groups, in the record of what was reviewed."""

MAX_SIGNED_INPUTS: Final = 5
"""Limit on the hashes beside the signature, which must fit on one page. More are combined."""

LIBRARY: Final = "cytoscape-3.35.1.min.js"


def page(
    review: ReviewDocument,
    cluster: Cluster,
    rules: Rulebook,
    hashes: Mapping[str, str] | None = None,
) -> str:
    """Render a review as HTML.

    Args:
        review: the review.
        cluster: its design.
        rules: the rules under which its witnesses ran.
        hashes: the SHA-256 of each input.
    """
    shown = review.findings[:MAX_FINDINGS]
    record = Record(review)
    placements = Placements(cluster, replicates=rules.spreads_copies)
    return render_template(
        "review.html.j2",
        folder="design/review/formats",
        styles=[*PAGE_STYLES, STYLE, MAP_STYLE, "review.css"],
        scripts=[SCRIPT, LIBRARY, "map.js", "review.js"],
        review=review,
        advice_sections=advice_sections(review),
        unread_sections=unread_sections(review),
        edit_text=edit_text,
        summary=summary_of(review),
        version=metadata.version("clusckpt"),
        date=report_date(),
        free=without_finding(review),
        readers=possible_readers(review, cluster),
        may_read=MAY_READ,
        is_about_container=is_about_container,
        findings=[(finding, witness_figure(finding, rules)) for finding in shown],
        picture=picture_of(review, cluster),
        map=msgspec.to_builtins(design_map(review, cluster, shown), str_keys=True)
        | {"symbols": SYMBOLS},
        counts=Counter(finding.severity for finding in shown),
        contents=tuple(_contents(review)),
        severities=SEVERITIES,
        symbols=SYMBOLS,
        when=_filter_labels(shown),
        risk_text=risk_text,
        finding_preface=finding_preface,
        differences=[*other_differences(review, shown)],
        standing=standing,
        differences_title=DIFFERENCES,
        deciding=collection_commands(review),
        not_captured=NOT_CAPTURED,
        rule=rule,
        hashes=hashes,
        record=record,
        signed_hashes=_signed_hashes(hashes or {}),
        reading=rules.reading,
        reading_means=READING_MEANS,
        placements=placements,
        groups=[*islice(placements.of_groups(), MAX_ROWS + 1)],
        rows=[*islice(record.rows(cluster, placements), MAX_ROWS + 1)],
        max_rows=MAX_ROWS,
        failure_row=lambda failure: map(escaped, failure_row(failure)),
        preference_note=PREFERENCE_NOTE,
        alerts=ALERTS,
        failovers=[(move, failover_text(move)) for move in failovers_by_urgency(review)],
        no_collision_means=NO_COLLISION_MEANS,
    )


def _filter_labels(findings: Sequence[Finding]) -> dict[Severity, str]:
    """Describe each severity, as a condition if the cluster has no finding with it yet."""
    labels = dict(SEVERITY_TEXT)
    for finding in sorted(findings, key=lambda finding: standing(finding).is_current):
        labels[finding.severity] = standing(finding).worst
    return labels


def _signed_hashes(hashes: Mapping[str, str]) -> Mapping[str, str]:
    """Return the hashes of the inputs, or one hash of them all if there are too many."""
    if len(hashes) <= MAX_SIGNED_INPUTS:
        return hashes
    lines = "".join(f"{digest}\n" for digest in hashes.values())
    label = f"the {len(hashes)} input hashes, in the order listed, each followed by a line feed"
    return {label: sha256(lines.encode()).hexdigest()}


def _contents(review: ReviewDocument) -> Iterator[tuple[str, str, int | None]]:
    """Yield the ID, title and item count of each non-empty section."""
    left_open = sum(map(len, (not_known_names(review), review.undecided, review.unreadable)))
    sections = (
        ("findings", "Findings", len(review.findings)),
        ("differences", "Differences", len(review.differences)),
        *((name, title, len(own)) for name, (title, own) in advice_sections(review).items()),
        ("failovers", "Next failover", len(review.failovers)),
        ("failures", "Node failures", len(review.failures)),
        ("logs", "Logs", len(review.seen)),
        ("restores", "Next restore", len(review.restores)),
        ("open", "Open questions", left_open),
        ("free", NO_COLLISION, len(without_finding(review))),
    )
    yield from (section for section in sections if section[2])
    yield "record", "What was reviewed", None
