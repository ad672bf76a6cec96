"""Every citation has an entry in the table of sources, and every entry is cited."""

import re
from collections.abc import Iterable
from dataclasses import replace
from functools import cache
from itertools import product
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from msgspec import structs

from clusckpt.cli.rules import REVIEW_ADVICE
from clusckpt.design.repairs.new_names import FIXED_KEYS
from clusckpt.explain import lookalikes
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.findings import meaning_of
from clusckpt.testkit.predictions import bundled_names, bundled_trace
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.incidents import INCIDENTS
from clusckpt_spec.readings import READING_SOURCES, READINGS
from clusckpt_spec.register import RULES
from clusckpt_spec.sources import UnknownSource, cited, sources, sources_with_ids, split_at_names
from tests.support.samples import matching

REPOSITORY = Path(__file__).resolve().parents[2]
SIGHTINGS = [
    Sighting(kind, event=event, status=status)
    for kind, event, status in product(SightingKind, (1024, 1121), (5, 1018))
]
ASSUMED_KEYS = r"SOFTWARE\Microsoft", r"SOFTWARE\ODBC"
"""No source shows that these keys are fixed, and a review says that it assumes so."""

RECORDS = {
    "rule": list(RULES.values()),
    "warning": list(REVIEW_ADVICE),
    "incident": list(INCIDENTS.values()),
    "trace": [bundled_trace(name).header for name in bundled_names()],
    "fixed key": [key for key in FIXED_KEYS if key.key not in ASSUMED_KEYS],
    "log finding": list(filter(None, map(meaning_of, SIGHTINGS))),
    "lookalike": [
        value for value in vars(lookalikes).values() if isinstance(value, lookalikes.Lookalike)
    ],
}
"""Every record with a `source` text, by kind."""

REMARKS = {
    '"handled by the Cluster service and is not passed to resource DLLs"',
    '"overwritten with the checkpointed data"',
    "a missing Replication key, from which the comparison is inferred",
    "adds the checkpoint again, but reports no result",
    "both about an application's own keys",
    "captures by timer",
    "checkpoints this key, but reports no failure",
    "compares checkpoint names case-insensitively",
    "for one instance",
    "inferred from its rules, without a published case",
    "MUST restore",
    "names the Uninstall key, but reports no failure",
    "password removed at online",
    "removes checkpoints before it deletes their keys",
    "repeats it",
    "rule 3, without a published case",
    "SHOULD monitor",
    "the change may be lost",
    "the deletion is inferred from status 1018",
    "the line is disabled",
    "the workaround, in which QuorumChange full represents a start with -fixquorum",
    "up to the removal",
    "Windows Server 2012 R2",
}
"""Every remark in a citation. They are listed, so that a remark cannot hide an unknown source."""

IDENTIFIER = re.compile(
    r"\b(?:KB ?|Q)\d{5,7}\b"
    r"|\[MS-[A-Z]+\](?:(?:,| and)? \d+(?:\.\d+){2,}(?![.\d]*x))*"
    r'|MsCS/[\w-]+|MsCS "[^"\n]+"'
)
HOST = re.compile(
    r"(?<=://)[\w-]+(?:\.[\w-]+)+|(?<![\w.-])(?:[a-z0-9-]+\.)+(?:com|org|net|io)\b(?![.(]\w)"
)
OTHER_HOSTS = (
    "127.0.0.1",
    "clusckpt.invalid",
    "contoso.com",
    "docs.oasis-open.org",
    "example.com",
    "json-schema.org",
    "schemas.microsoft.com",
    "www.w3.org",
    "yaml.org",
)
"""Hosts of examples, schemas and XML namespaces, which are not sources."""

SCANNED = {".c", ".j2", ".jsonl", ".md", ".mjs", ".pl", ".ps1", ".py", ".toml", ".yaml"}


@cache
def texts() -> dict[str, str]:
    """Return the source files and the documentation, except the table and the generated pages."""
    folders = ("docs", "model", "tools", "proofs", "spec/clusckpt_spec")
    paths = [
        *matching(REPOSITORY, "*.md"),
        *(p for f in folders for p in matching(REPOSITORY / f, "**/*")),
    ]
    return {
        path.relative_to(REPOSITORY).as_posix(): path.read_text(encoding="utf-8")
        for path in paths
        if path.suffix in SCANNED and path.name != "sources.toml"
    }


def named_in(text: str) -> set[str]:
    """Return the IDs of the sources that a free text names."""
    return {source.id for _, source in split_at_names(text) if source}


def unknown_references(text: str) -> list[str]:
    """Return the article numbers, sections, pages and hosts in a text that have no entry."""
    text = text.replace('\\"', '"').replace("\\'", "'")
    hosts = {urlsplit(a.url).hostname for source in sources().values() for a in source.addresses}
    known = (*hosts, *(host.removeprefix("www.") for host in hosts))
    return [
        *(
            reference
            for reference in IDENTIFIER.findall(text)
            if any(
                part not in {"", ", ", " and "} and not source
                for part, source in split_at_names(reference)
            )
        ),
        *(
            host
            for host in HOST.findall(text)
            if host not in known and not f".{host}".endswith(tuple(f".{h}" for h in OTHER_HOSTS))
        ),
    ]


def remarks(source: str) -> set[str]:
    """Return the remarks of a `source` text."""
    between_names = "".join("" if entry else part for part, entry in split_at_names(source))
    return set(re.findall(r"\((.*?)\)", between_names))


def faults(source: str) -> list[str]:
    """Return what the table and the list of remarks do not account for in a `source` text."""
    try:
        cited(source)
    except UnknownSource as error:
        return [*error.args]
    return sorted(remarks(source) - REMARKS)


def unlisted(identifiers: Iterable[str], text: str) -> set[str]:
    """Return what a free text cites although the list of its sources omits it."""
    listed = {source.id for source in sources_with_ids(identifiers)}
    return (named_in(text) - listed) | set(unknown_references(text))


@pytest.mark.parametrize("kind", RECORDS)
def test_every_citation_resolves(kind: str) -> None:
    """Each `source` text consists of entries of the table and listed remarks."""
    assert RECORDS[kind]
    assert [fault for record in RECORDS[kind] for fault in faults(record.source)] == []


@pytest.mark.parametrize("kind", RECORDS)
@pytest.mark.parametrize(
    ("added", "fault"),
    [("; KB999999", "KB999999"), ("; a blog", "a blog"), ("; KB174070 (and a blog)", "and a blog")],
)
def test_made_up_citation_is_rejected(kind: str, added: str, fault: str) -> None:
    """A record of any kind is rejected if one of its citations has no entry."""
    record = RECORDS[kind][0]
    changed = (structs.replace if kind == "trace" else replace)(
        record, source=record.source + added
    )

    assert faults(changed.source) == [fault]


def test_every_listed_remark_is_used() -> None:
    """The list of remarks has no leftovers."""
    used = {r for records in RECORDS.values() for record in records for r in remarks(record.source)}

    assert REMARKS - used == set()


def test_ambiguities_list_their_sources() -> None:
    """An ambiguity lists each source that its evidence names, and none only if undocumented."""
    for ambiguity in AMBIGUITIES.values():
        assert unlisted(ambiguity.sources, ambiguity.evidence) == set(), ambiguity.id
        assert bool(ambiguity.sources) == (ambiguity.evidence != "Not documented."), ambiguity.id


@pytest.mark.parametrize("name", READINGS)
def test_readings_list_their_sources(name: str) -> None:
    """A built-in reading lists exactly the sources that its summary and reasons name."""
    text = " ".join([READINGS[name].summary, *READINGS[name].reasons.values()])
    described = {"sql-key-management"}  # the reason for A23 describes the guide in words

    assert unlisted(READING_SOURCES[name], text) == set()
    assert set(READING_SOURCES[name]) - named_in(text) <= described


@pytest.mark.parametrize(
    "listed", [AMBIGUITIES[AmbiguityID.A2].sources, READING_SOURCES["windows-observed"]]
)
def test_made_up_source_of_ambiguity_or_reading_is_rejected(listed: tuple[str, ...]) -> None:
    """An unknown ID is rejected, and so is a source that only the text names."""
    with pytest.raises(UnknownSource):
        unlisted((*listed, "kb999999"), "")

    assert unlisted(listed, "KB174070, KB999999 and KB245211 agree.") == {"KB999999", "kb245211"}


@pytest.mark.long
def test_files_refer_only_to_known_sources() -> None:
    """No source file or page has an article number, section, page or host without an entry."""
    unknown = {name: found for name, text in texts().items() if (found := unknown_references(text))}

    assert unknown == {}


@pytest.mark.parametrize(
    "reference",
    [
        "KB999999",
        "Q999999",
        "[MS-XYZ]",
        "[MS-CMRP] 3.1.4.1.5",
        "[MS-CMRP] 3.1.4.1.52 and 3.1.4.1.99",
        "MsCS/checkpointing-tips",
        'MsCS "Made Up"',
        "madeupblog.com",
    ],
)
def test_unknown_reference_in_a_file_is_found(reference: str) -> None:
    """The scan finds each form of reference, next to known ones."""
    text = f"See KB174070, {reference}, MsCS/groups and https://learn.microsoft.com/x."

    assert unknown_references(text) == [reference]


@pytest.mark.long
def test_every_entry_is_cited() -> None:
    """The table has no entry that nothing cites."""
    listed = [*(ambiguity.sources for ambiguity in AMBIGUITIES.values()), *READING_SOURCES.values()]
    used = {identifier for identifiers in listed for identifier in identifiers}
    used |= {s.id for records in RECORDS.values() for r in records for s in cited(r.source)}
    code = (text for name, text in texts().items() if name.endswith(".py"))
    used |= named_in(" ".join(" ".join(code).split()))

    assert set(sources()) - used == set()
