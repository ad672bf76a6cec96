"""Tests that the HTML report is self-contained, correctly ordered and fully escaped."""

import unicodedata
from dataclasses import replace
from functools import cache
from pathlib import Path

import msgspec
import pytest

from clusckpt.checking import CheckOptions, check_trace
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.oracle import JudgementKind
from clusckpt.testkit.predictions.verdicts import bundled_names, bundled_trace
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from tests.support.commands import run
from tests.support.pages.browsing import HtmlReader
from tests.support.pages.traces import (
    HOSTILE,
    ONLINE,
    explained,
    header,
    holding,
    judged,
    not_judged,
    render_page,
    trace,
    unrestored,
    write,
)


@cache
def violating() -> HtmlReader:
    """The HTML report of a trace that violates a rule."""
    return HtmlReader(render_page([judged(unrestored())]))


def hostile() -> Trace:
    """A trace in which everything that can be named has a hostile name."""
    root = f"Software\\{HOSTILE.replace('/', '|')}"
    told = header(HOSTILE, root, HOSTILE)
    seen = Observation(
        states={HOSTILE: "Failed"},
        registry={"N1": {root: {HOSTILE: HOSTILE}}},
        backup_files={HOSTILE: (HOSTILE,)},
    )
    event = RegSetValueEx("N1", root, HOSTILE, HOSTILE)
    return Trace(told, (TraceLine(2, event, 0), TraceLine(3, event, 0, seen)))


def test_sections_are_ordered_verdict_diagram_reasons() -> None:
    """The verdict and the cause come first, then the diagram, and then the details."""
    text = violating().text
    order = ["Violates CKPT-RESTORE-BEFORE-ONLINE at line 3"]
    order += ["At line 3, N2 still has its own old tree.", "Timeline", "allowed", "because"]
    order += ["Verdict under each reading", "Steps"]
    places = [text.index(one) for one in order]

    assert places == sorted(places)


def test_violation_shows_values_rule_source_and_command() -> None:
    """The report has both values, the rule, its source and a command to reproduce it."""
    text = violating().text

    assert text[text.index("observed", text.index("where")) + 1] == "Software\\App on N2: v = 'new'"
    assert text[text.index("expected") + 1] == "Software\\App on N2: v = 'old'"
    assert any(one.startswith("If the resource moves to another node") for one in text)
    assert any(one.startswith('MsCS "Checkpointing"') for one in text)
    assert "clusckpt check --reading mscs-page trace.jsonl" in text


def test_every_reading_has_its_verdict() -> None:
    """The table names every reading."""
    text = violating().text

    assert {"mscs-page", "kb174070", "ms-cmrp", "windows-observed", "live-pair"} <= set(text)


@cache
def lost_change(*options: str) -> HtmlReader:
    """The report on the example in which a change is not captured."""
    example = Path(__file__).parents[2] / "docs/examples/lost-change.jsonl"
    return HtmlReader(run("check", example, *options, "--format", "html").stdout)


@pytest.mark.long
def test_readings_with_the_same_result_share_a_row() -> None:
    """The deciding reading comes first, and only a different violation is shown again."""
    example = Path(__file__).parents[2] / "docs/examples/pacemaker/traces/no-save-at-stop.jsonl"
    different = HtmlReader(run("check", example, "--format", "html").stdout)
    same, text = " ".join(lost_change().text), " ".join(different.text)

    assert same[same.index("First violation") :].startswith(
        "First violation windows-observed , mscs-page , kb174070 , ms-cmrp , vcs-regrep , "
        "live-pair ✖ violates 3 CKPT-CAPTURE-ONLINE at line 5 Steps"
    )
    assert lost_change().all("details") == []
    assert text[text.index("First violation") :].startswith(
        "First violation windows-observed , vcs-regrep , live-pair "
        "✖ violates 12 CKPT-KB-SAVE-AT-OFFLINE at line 31 "
        "mscs-page , kb174070 ✖ violates 12 CKPT-CAPTURE-ONLINE at line 31 "
        "ms-cmrp ✔ conforms 50 Violation under mscs-page, kb174070"
    )
    assert len(different.all("details")) == 1


@pytest.mark.parametrize("options", [(), ("--strict",)])
def test_timeline_separates_expected_from_observed(options: tuple[str, ...]) -> None:
    """The capture that the verdict blames is drawn as expected, and not as a fact."""
    reader = lost_change(*options)

    assert {"expected capture B", "observed A", "expected B"} <= set(reader.text)
    assert "capture B" not in reader.text
    assert reader.with_class("arrow") == reader.with_class("expected") != []


def test_legend_explains_only_what_is_drawn() -> None:
    """The example has a capture and no lost data."""
    text = lost_change().text

    assert ("capture" in text, "✖ lost" in text) == (True, False)


def test_steps_are_buttons_linked_to_their_details() -> None:
    """Each step of the diagram can be focused, has a label, and leads to the text about it."""
    buttons = violating().with_class("step")
    targets = {one.get("id") for one in violating().all("li")}

    moving = "Step 2, line 3: Group G is moved to N2 (MoveClusterGroup)"
    assert [one["aria-label"] for one in buttons] == [
        "Step 1, line 2: R is asked to come online (OnlineClusterResource)",
        f"{moving}. Violates CKPT-RESTORE-BEFORE-ONLINE",
    ]
    assert all(one["role"] == "button" and one["tabindex"] == "0" for one in buttons)
    assert {(one["href"] or "").removeprefix("#") for one in buttons} <= targets
    assert len(violating().with_class("violating")) == 2


def test_report_loads_no_external_resources() -> None:
    """No element refers to another file, and the content security policy forbids loading one."""
    reader = violating()
    sources = [one[name] for _, one in reader.elements for name in ("src", "data") if name in one]
    links = [one["href"] or "" for _, one in reader.elements if "href" in one]
    (policy,) = [one["content"] for one in reader.all("meta") if one.get("http-equiv") is not None]

    assert sources == []
    assert all(link.startswith("#") for link in links)
    assert policy is not None
    assert policy.startswith("default-src 'none'; ")
    assert reader.all("link") == []


def test_ids_are_unique_and_elements_closed() -> None:
    """Two traces in one report share no ID, and every reference has a target."""
    reader = HtmlReader(render_page([judged(unrestored()), judged(unrestored())]))
    ids = [one["id"] for _, one in reader.elements if "id" in one]
    labels = [one["aria-labelledby"] for _, one in reader.elements if "aria-labelledby" in one]

    assert len(ids) == len(set(ids))
    assert set(labels) <= set(ids)
    assert reader.open == []


def test_hostile_names_are_escaped() -> None:
    """Names that look like markup, scripts or templates are rendered as plain text."""
    path = f"{HOSTILE}.jsonl"
    reader = HtmlReader(render_page([judged(hostile(), path)]))

    assert len(reader.all("script")) == len(violating().all("script")) == 1
    assert reader.all("img") == []
    assert not any(name.startswith("on") for _, one in reader.elements for name in one)
    shown = HOSTILE.replace("\u202e", "\\u202e")
    assert shown in reader.text
    assert reader.open == []


def test_report_has_no_unprintable_characters() -> None:
    """No control or format character, such as a bidi override, remains in the report."""
    text = render_page([judged(hostile())])
    hidden = {letter for letter in text if unicodedata.category(letter) in ("Cc", "Cf", "Cs")}

    assert hidden == {"\n"}


@pytest.mark.parametrize(
    ("kind", "told"),
    [
        (JudgementKind.UNSPECIFIED, "Unspecified: the sources do not rule it out"),
        (JudgementKind.UNDECIDED, "look at line 2"),
    ],
)
def test_undecided_or_unspecified_verdict_is_explained(kind: JudgementKind, told: str) -> None:
    """The report says that the documents are silent, or what would decide the trace."""
    found = judged(unrestored())
    reader = HtmlReader(render_page([replace(found, judgement=not_judged(kind))]))

    assert told in reader.text


def test_minimal_violating_lines_are_listed() -> None:
    """The lines that explain the violation appear below the reasons, with their numbers."""
    found, heading = judged(unrestored()), "Steps that reproduce the violation"
    text = HtmlReader(render_page([explained(unrestored())])).text

    assert heading in text
    assert text[text.index("line 2") + 1] == "R is asked to come online (OnlineClusterResource)"
    assert heading not in render_page([found])


def test_a_trace_that_needs_a_missing_event_is_undecided() -> None:
    told = trace((ONLINE, holding("N1", "newer")))
    lacking = msgspec.structs.replace(told.header, missing=("registry",))
    text = render_page([check_trace(TraceFile("t", lacking, told.lines), CheckOptions())])

    assert ">line 2 needs an event that the log omits" in text


def test_report_lists_readings_that_explain_all_traces() -> None:
    """The list appears above several traces, and is omitted for a single trace."""
    text = render_page([judged(trace(ONLINE)), judged(unrestored())])

    assert "All 2 traces together are consistent with <b>live-pair</b>." in text
    assert "together are consistent" not in render_page([judged(unrestored())])


def test_long_values_are_truncated() -> None:
    """A value of a million characters is cut to its start and end wherever it appears."""
    event, seen = write("x" * 10**6), holding("N1", "y" * 10**6)
    text = render_page([judged(trace((event, seen)))])

    assert "xxx...xxx" in text
    assert "yyy...yyy" in text
    assert "(1000000 characters)" in text
    assert len(text) < 50_000


def test_omitted_steps_are_counted() -> None:
    long = trace(*(write(str(number)) for number in range(210)))

    assert "<bdi>182 writes</bdi>" in render_page([judged(long)])
    assert "Not drawn:" not in render_page([judged(unrestored())])


@pytest.mark.long(keep=["rc09-*", "rc15-*", "*-added", "clusrec-copies-made-anew"])
@pytest.mark.parametrize("name", bundled_names())
def test_every_bundled_trace_has_a_page(name: str) -> None:
    told = bundled_trace(name)
    reader = HtmlReader(render_page([judged(told, name)]))

    assert len(reader.with_class("step")) == len(told.lines)
    assert reader.open == []
