"""The built-in readings are complete, justified and consistent, and are looked up by name."""

from dataclasses import replace
from types import MappingProxyType

import pytest

from clusckpt_spec.ambiguities import AMBIGUITIES, DEFAULT_CHOICES, AmbiguityID
from clusckpt_spec.readings import (
    KB174070,
    LIVE_PAIR,
    MS_CMRP,
    MSCS,
    MSCS_PAGE,
    READINGS,
    VCS_REGREP,
    WINDOWS_OBSERVED,
    Product,
    Reading,
    UnknownReading,
    departures,
    reading,
)
from clusckpt_spec.readings.consistency import contradictions
from clusckpt_spec.readings.record import track_choices

SHIPPED = list(READINGS.values())
LONGEST_SUMMARY = 100


def missing_choices(record: Reading) -> list[AmbiguityID]:
    """List the ambiguities for which a reading picks no choice of the register."""
    return [
        identifier
        for identifier, ambiguity in AMBIGUITIES.items()
        if record.choices.get(identifier) not in {choice.name for choice in ambiguity.choices}
    ]


def differences(record: Reading, base: Reading) -> dict[AmbiguityID, tuple[str, str]]:
    """Return the differences between a reading and a base, as the choice of each."""
    return {
        identifier: (base[identifier], record[identifier])
        for identifier in AmbiguityID
        if base[identifier] != record[identifier]
    }


def test_readings_are_registered_under_published_names() -> None:
    assert dict(READINGS) == {
        "mscs-page": MSCS_PAGE,
        "kb174070": KB174070,
        "ms-cmrp": MS_CMRP,
        "windows-observed": WINDOWS_OBSERVED,
        "vcs-regrep": VCS_REGREP,
        "live-pair": LIVE_PAIR,
    }
    assert [record.name for record in SHIPPED] == list(READINGS)


@pytest.mark.parametrize("record", SHIPPED, ids=list(READINGS))
def test_reading_has_one_choice_for_every_ambiguity(record: Reading) -> None:
    assert missing_choices(record) == []
    assert list(record.choices) == list(AmbiguityID)


def test_unknown_or_missing_choice_is_detected() -> None:
    choices = {**MSCS_PAGE.choices, AmbiguityID.A1: "sometimes"}
    del choices[AmbiguityID.A44]
    record = Reading("made-up", "Not total.", MappingProxyType(choices), MappingProxyType({}))

    assert missing_choices(record) == [AmbiguityID.A1, AmbiguityID.A44]


def test_reading_without_a45_gets_the_earlier_behaviour() -> None:
    choices = dict(WINDOWS_OBSERVED.choices)
    del choices[AmbiguityID.A45]
    record = Reading("older", "Made before.", MappingProxyType(choices), MappingProxyType({}))

    assert record[AmbiguityID.A45] == "followed"
    assert WINDOWS_OBSERVED[AmbiguityID.A45] == "not-followed"


@pytest.mark.parametrize("record", SHIPPED, ids=list(READINGS))
def test_non_default_choices_have_reasons(record: Reading) -> None:
    departed = {
        identifier
        for identifier in AmbiguityID
        if record[identifier] != DEFAULT_CHOICES[identifier]
    }

    assert departed - set(record.reasons) == set()


@pytest.mark.parametrize("record", SHIPPED, ids=list(READINGS))
def test_texts_are_readable(record: Reading) -> None:
    """The summary fits on a line, and every reason is a sentence."""
    assert len(record.summary) <= LONGEST_SUMMARY
    assert [reason for reason in record.reasons.values() if not reason.endswith(".")] == []


def test_mscs_page_follows_the_literal_text() -> None:
    decided = {
        AmbiguityID.A1: "immediate",
        AmbiguityID.A2: "not-saved",
        AmbiguityID.A3: "overwritten",
        AmbiguityID.A4: "at-add",
        AmbiguityID.A6: "fails",
        AmbiguityID.A22: "allowed-any-order",
        AmbiguityID.A23: "allowed",
        AmbiguityID.A24: "recaptured",
        AmbiguityID.A25: "fatal",
        AmbiguityID.A27: "online-without-overwrite",
        AmbiguityID.A29: "like-offline",
    }

    assert {identifier: MSCS_PAGE[identifier] for identifier in decided} == decided
    assert set(decided) <= set(MSCS_PAGE.reasons)


def test_kb174070_differs_only_in_save_at_offline() -> None:
    """KB174070 also cites itself as the reason for that difference from mscs-page."""
    assert differences(KB174070, MSCS_PAGE) == {AmbiguityID.A2: ("not-saved", "saved")}
    assert KB174070.reasons[AmbiguityID.A2].startswith("KB174070, third statement")
    assert KB174070.reasons[AmbiguityID.A4].startswith("KB174070, first statement")


def test_ms_cmrp_differs_from_defaults_only_as_documented() -> None:
    departed = {
        identifier: MS_CMRP[identifier]
        for identifier in AmbiguityID
        if MS_CMRP[identifier] != DEFAULT_CHOICES[identifier]
    }

    assert departed == {
        AmbiguityID.A2: "not-saved",
        AmbiguityID.A11: "plain-kind-only",
        AmbiguityID.A25: "fatal",
        AmbiguityID.A27: "fatal",
    }


def test_windows_observed_differs_from_defaults_as_reported() -> None:
    """windows-observed differs from the defaults on visible files and recreated keys."""
    departed = {
        identifier: WINDOWS_OBSERVED[identifier]
        for identifier in AmbiguityID
        if WINDOWS_OBSERVED[identifier] != DEFAULT_CHOICES[identifier]
    }

    assert departed == {
        AmbiguityID.A34: "file-per-checkpoint",
        AmbiguityID.A45: "not-followed",
    }


@pytest.mark.parametrize("record", SHIPPED, ids=list(READINGS))
def test_no_reading_has_contradictory_choices(record: Reading) -> None:
    captured_at_add = record[AmbiguityID.A4] == "at-add"
    local_tree_captured = record[AmbiguityID.A5] == "local-tree-captured"
    immediate = record[AmbiguityID.A1] == "immediate"

    assert captured_at_add == local_tree_captured
    assert not immediate or record[AmbiguityID.A40] == "atomic"
    assert list(contradictions(record.choices, record.product)) == []


@pytest.mark.parametrize(
    ("made", "product", "found"),
    [
        ({AmbiguityID.A4: "at-first-online"}, MSCS, AmbiguityID.A5),
        ({AmbiguityID.A40: "may-mix"}, MSCS, AmbiguityID.A40),
        ({}, Product(restore_when="continuous"), AmbiguityID.A31),
    ],
)
def test_contradictory_choices_are_detected(
    made: dict[AmbiguityID, str], product: Product, found: AmbiguityID
) -> None:
    choices = {**MSCS_PAGE.choices, **made}

    assert [ambiguity for ambiguity, _ in contradictions(choices, product)] == [found]


def test_vendor_readings_differ_from_defaults_as_documented() -> None:
    departed = {
        record.name: {
            identifier: record[identifier]
            for identifier in AmbiguityID
            if record[identifier] != DEFAULT_CHOICES[identifier]
        }
        for record in (VCS_REGREP, LIVE_PAIR)
    }

    assert departed == {
        "vcs-regrep": {AmbiguityID.A6: "succeeds-empty"},
        "live-pair": {AmbiguityID.A31: "eager"},
    }


def test_each_reading_has_its_documented_product() -> None:
    products = {record.name: record.product for record in SHIPPED if record.product != MSCS}

    assert products == {
        "vcs-regrep": Product(most_checkpoints=63),
        "live-pair": Product(restore_when="continuous"),
    }


@pytest.mark.parametrize("record", SHIPPED, ids=list(READINGS))
def test_products_have_reasons(record: Reading) -> None:
    assert set(departures(record.product)) - set(record.reasons) == set()


def test_regrep_notes_undocumented_restore_locally_default() -> None:
    assert "no default is documented" in VCS_REGREP.reasons["restore-same-node"]


def test_built_in_readings_are_distinct() -> None:
    assert len({tuple(record.choices.items()) for record in SHIPPED}) == len(SHIPPED)


def test_equal_readings_have_equal_hashes() -> None:
    twin = Reading(
        MSCS_PAGE.name,
        MSCS_PAGE.summary,
        MappingProxyType(dict(MSCS_PAGE.choices)),
        MappingProxyType(dict(MSCS_PAGE.reasons)),
    )

    assert twin == MSCS_PAGE
    assert hash(twin) == hash(MSCS_PAGE)
    assert len({twin, *SHIPPED}) == len(SHIPPED)


def test_product_affects_reading_equality_and_hash() -> None:
    other = replace(MSCS_PAGE, product=Product(restore_force=True))

    assert other != MSCS_PAGE
    assert hash(other) != hash(MSCS_PAGE)


def test_reading_cannot_be_changed() -> None:
    with pytest.raises(TypeError, match="does not support item assignment"):
        MSCS_PAGE.choices[AmbiguityID.A1] = "optional"  # type: ignore[index]


def test_reading_is_found() -> None:
    assert reading("ms-cmrp") is MS_CMRP


@pytest.mark.parametrize(
    ("name", "shown"),
    [
        ("mscs", "'mscs'"),
        ("MSCS-PAGE", "'MSCS-PAGE'"),
        ("", "''"),
        ("\x1b[31m\ud800", r"'\x1b[31m\ud800'"),
        ("z" * 1_000_000, f"'{'z' * 60}'..."),
    ],
    ids=["part", "upper-case", "empty", "hostile", "huge"],
)
def test_unknown_reading_error_lists_valid_names(name: str, shown: str) -> None:
    with pytest.raises(UnknownReading) as raised:
        reading(name)

    assert str(raised.value) == (
        f"unknown reading {shown}; "
        "expected one of: mscs-page, kb174070, ms-cmrp, windows-observed, "
        "vcs-regrep, live-pair"
    )
    assert raised.value.name == name


def test_predicates_follow_the_choices():
    """Evaluating a predicate also counts as a query of its ambiguity."""
    assert track_choices(lambda reading: reading.captures_immediately, MSCS_PAGE) == (
        True,
        {AmbiguityID.A1: "immediate"},
    )
    assert not WINDOWS_OBSERVED.captures_immediately
    assert WINDOWS_OBSERVED.captures_eventually
