"""The table of sources is well formed, and no citation claims more than its source says."""

import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from clusckpt.cli.rules import REVIEW_ADVICE
from clusckpt.design.repairs.new_names import why_fixed
from clusckpt.testkit.predictions import bundled_trace
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.incidents import INCIDENTS
from clusckpt_spec.prose.markdown import anchor
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RULES, Grade, RuleID
from clusckpt_spec.sources import AddressStatus, UnknownSource, cited, sources

REFERENCE = Path(__file__).resolve().parents[2] / "spec" / "reference"
ADVICE = {advice.id: advice for advice in REVIEW_ADVICE}


def ids(source: str) -> list[str]:
    """Return the IDs of the sources that a text cites."""
    return [entry.id for entry in cited(source)]


def test_entries_are_complete() -> None:
    """Each entry has an ID that is an anchor, says what it is, and starts with a main address."""
    for source in sources().values():
        assert source.id == anchor(source.id)
        assert source.author, source.id
        assert source.title or source.description, source.id
        assert not source.addresses[0].label, source.id
        for address in source.addresses:
            assert re.fullmatch(r"https://[^\s<>]+", address.url), source.id
            assert source.note or address.status is not AddressStatus.NEAREST, source.id


def test_names_are_unique() -> None:
    """No name or alias belongs to two entries."""
    names = Counter(name for entry in sources().values() for name in (entry.name, *entry.aliases))

    assert [name for name, count in names.items() if count > 1] == []


@pytest.mark.parametrize(
    "citation",
    [
        "",
        "KB1740700",
        "KB174070 and a blog",
        "KB174070, a blog",
        "KB174070 (a remark) and a blog",
        "[MS-CMRP] 3.1.4.1.5",
        "[MS-CMRP] 3.1.4.1.52.1",
        "[MS-CMRP] 3.1.4.1.52, 3.1.4.1.99",
        "MsCS/groups-and-roles",
    ],
)
def test_citation_must_resolve_completely(citation: str) -> None:
    """A citation is rejected if any part of it is not in the table."""
    with pytest.raises(UnknownSource) as raised:
        cited(f"KB174070; {citation}")

    assert str(raised.value) == (
        f"unknown source {citation!r}; cite an entry of sources.toml, or add one"
    )


def test_table_is_read_on_first_use() -> None:
    """Importing the command that prints addresses does not read the table."""
    program = (
        "import clusckpt.cli.rules, clusckpt_spec.sources as s\n"
        "raise SystemExit(s.sources.cache_info().currsize)"
    )

    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0  # noqa: S603


def test_bibliography_has_every_address_and_what_cites_it() -> None:
    """Each source has a section with its addresses, and rules and ambiguities link both ways."""
    page = (REFERENCE / "bibliography.md").read_text(encoding="utf-8")
    sections = {text.partition("\n")[0]: text for text in page.split("\n## ")[1:]}
    citing = [
        *(("rules.md", "###", rule.id, ids(rule.source)) for rule in RULES.values()),
        *(("ambiguities.md", "##", item.id, item.sources) for item in AMBIGUITIES.values()),
    ]

    assert list(sections) == list(sources())
    for source in sources().values():
        assert all(f"<{a.url}> ({a.status}" in sections[source.id] for a in source.addresses)
    for incident in INCIDENTS.values():
        assert all(f"[{incident.id}](" in sections[source] for source in ids(incident.source))
    for name, level, heading, used in citing:
        text = (REFERENCE / name).read_text(encoding="utf-8").split(f"\n{level} {heading}\n")[1]
        for source in used:
            assert f"(bibliography.md#{source})" in text.partition("\n#")[0]
            assert f"[{heading}]({name}#{anchor(heading)})" in sections[source]


def test_counter_warning_cites_the_article_on_counters() -> None:
    """KB290651 does not mention performance counters; KB237541 does."""
    assert ids(ADVICE["node-specific-key"].source) == ["kb237541", "win32-counter-names"]


def test_admin_center_is_cited_as_scripts() -> None:
    """No field report is known, and only the later script names the Uninstall key."""
    assert ids(ADVICE["installed-programs"].source)[-1] == "admin-center-module"
    assert ids(ADVICE["read-on-other-nodes"].source)[0] == "admin-center-installer"
    assert why_fixed(("SOFTWARE", "MICROSOFT", "SERVERMANAGEMENTGATEWAY")) == (
        "Windows Admin Center expects this name (Windows Admin Center installer script)"
    )


@pytest.mark.parametrize("name", ["sqldbadiaries2010-forced-copy", "kb912397-removed-and-added"])
def test_result_of_adding_a_checkpoint_again_is_inferred(name: str) -> None:
    """No source of these traces reports what happened after the checkpoint was added again."""
    assert bundled_trace(name).header.outcome == "inferred"
    assert "reports no result" in WINDOWS_OBSERVED.reasons[AmbiguityID.A4]


def test_key_management_guide_is_cited_for_one_instance() -> None:
    """The guide gives one command for one instance, so a second instance is inferred."""
    for text in (
        AMBIGUITIES[AmbiguityID.A23].evidence,
        WINDOWS_OBSERVED.reasons[AmbiguityID.A23],
        INCIDENTS["RC17"].observed,
    ):
        assert re.search(r"one instance.*second instance.*is inferred", text)
        assert "every instance" not in text


def test_save_at_offline_rests_on_kb174070_alone() -> None:
    """The post on sqlserver-help.com describes a save into the registry, not the checkpoint."""
    assert "into the registry at offline, not into the checkpoint" in (
        AMBIGUITIES[AmbiguityID.A2].evidence
    )
    assert WINDOWS_OBSERVED.reasons[AmbiguityID.A2] == (
        "KB174070 says so. No field report confirms or contradicts it."
    )


def test_deleted_root_is_inferred() -> None:
    """The articles show status 1018 but name no deleted key."""
    rule = RULES[RuleID.ROOT_DELETED]

    assert rule.grade is Grade.INFERRED
    assert "that the root was deleted is inferred" in rule.sentence
    assert "that cause is inferred" in INCIDENTS["RC09"].observed
    for name in ("rc09-root-deleted-online", "rc09-save-tried-again"):
        assert "the deletion is inferred" in bundled_trace(name).header.source


@pytest.mark.parametrize(
    ("warning", "source"),
    [("mixed-versions", "mscs-checkpointing"), ("sibling-key-missing", "blog-mssqltips")],
)
def test_instance_comparisons_are_inferred(warning: str, source: str) -> None:
    """The available part of KB912397 covers neither warning."""
    assert ids(ADVICE[warning].source) == [source]
    assert "inferred" in ADVICE[warning].source


def test_shared_branch_is_inferred() -> None:
    """Both articles are about an application's own keys."""
    warning = ADVICE["shared-branch"]

    assert warning.source.endswith("KB310327, KB316772 (both about an application's own keys)")
    assert warning.reason.endswith("That this happens to a shared branch is inferred.")
