"""The rule register is complete, quotes its sources exactly, and suggests IDs for typos."""

import copy
import pickle
import re

import pytest

from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.register import RULES, Grade, Origin, Rule, RuleID, UnknownRule, rule
from clusckpt_spec.register.checkpointing_page import PAGE_RULES
from clusckpt_spec.register.context import CONTEXT_RULES
from clusckpt_spec.register.control_codes import CONTROL_CODE_RULES
from clusckpt_spec.register.kb174070 import KB174070_RULES
from tests.support.samples import TEST_DATA

PAGE = TEST_DATA / "published/checkpointing-page.txt"
RECORDS = (*PAGE_RULES, *KB174070_RULES, *CONTROL_CODE_RULES, *CONTEXT_RULES)
MAX_MEANING = 200
MAX_TITLE = 60
FROM_THE_PAGE = [*PAGE_RULES, RULES[RuleID.CRYPTO_CONTAINERS]]

# The codes as the bit tables of the published control code architecture give them.
RESOURCE, RESOURCE_TYPE = 0x01, 0x02
READ, WRITE = 1, 2
MODIFY = 0x400000
CODES = {
    RuleID.ADD_REGISTRY: (RESOURCE, 40, WRITE),
    RuleID.DELETE_REGISTRY: (RESOURCE, 41, WRITE),
    RuleID.GET_REGISTRY: (RESOURCE, 42, READ),
    RuleID.ADD_CRYPTO: (RESOURCE, 43, WRITE),
    RuleID.DELETE_CRYPTO: (RESOURCE, 44, WRITE),
    RuleID.GET_CRYPTO: (RESOURCE, 45, READ),
    RuleID.ADD_REGISTRY_64BIT: (RESOURCE, 47, WRITE),
    RuleID.ADD_REGISTRY_32BIT: (RESOURCE, 48, WRITE),
    RuleID.ADD_CRYPTO_EX: (RESOURCE, 181, WRITE),
    RuleID.TYPE_GET_REGISTRY: (RESOURCE_TYPE, 42, READ),
    RuleID.TYPE_GET_CRYPTO: (RESOURCE_TYPE, 45, READ),
}

# The answers that the reference page of each code names, as numbers.
ANSWERS = {
    RuleID.ADD_REGISTRY: {"0", "183"},
    RuleID.ADD_REGISTRY_64BIT: {"0", "183"},
    RuleID.ADD_REGISTRY_32BIT: {"0", "183"},
    RuleID.DELETE_REGISTRY: {"0", "2"},
    RuleID.GET_REGISTRY: {"0", "234"},
    RuleID.ADD_CRYPTO: {"0", "0x80090003", "0x80090016"},
    RuleID.ADD_CRYPTO_EX: {"0", "234"},
    RuleID.DELETE_CRYPTO: {"0"},
    RuleID.GET_CRYPTO: {"0", "234"},
    RuleID.TYPE_GET_REGISTRY: set(),
    RuleID.TYPE_GET_CRYPTO: set(),
}


def page_text() -> str:
    """Return the published page with every run of whitespace replaced by one space."""
    return " ".join(PAGE.read_text(encoding="utf-8").split())


def is_quoted(sentence: str) -> bool:
    """Return whether Microsoft's Checkpointing page contains the sentence verbatim."""
    return " ".join(sentence.split()) in page_text()


def answers(sentence: str) -> set[str]:
    """Find the numbers in parentheses behind the names of return codes."""
    return set(re.findall(r"(?:ERROR|NTE)_[A-Z_]+ \((0x[0-9A-F]+|[0-9]+)\)", sentence))


def test_every_rule_has_one_record() -> None:
    assert [record.id for record in RECORDS] == list(RuleID)


def test_register_holds_every_record() -> None:
    assert list(RULES.items()) == [(record.id, record) for record in RECORDS]


def test_register_cannot_be_changed() -> None:
    with pytest.raises(TypeError, match="does not support item assignment"):
        RULES[RuleID.IN_BACKUP] = RULES[RuleID.INSTANCES]  # type: ignore[index]


@pytest.mark.parametrize(
    ("records", "origin"),
    [
        (PAGE_RULES, Origin.PAGE),
        (KB174070_RULES, Origin.KB174070),
        (CONTROL_CODE_RULES, Origin.CONTROL_CODE),
        (CONTEXT_RULES, Origin.CONTEXT),
    ],
)
def test_origin_names_the_module(records: tuple[Rule, ...], origin: Origin) -> None:
    assert {record.origin for record in records} == {origin}


@pytest.mark.parametrize("record", FROM_THE_PAGE, ids=lambda record: record.id)
def test_page_sentence_is_verbatim(record: Rule) -> None:
    assert is_quoted(record.sentence)


def test_altered_sentence_is_not_verbatim() -> None:
    sentence = RULES[RuleID.DELETED_WITH_RESOURCE].sentence

    assert not is_quoted(sentence.replace("deleted, the", "removed, the"))


def test_every_checkpointing_page_statement_has_a_rule() -> None:
    start = page_text().index("- Whenever anything changes")
    end = page_text().index("The following control codes work with checkpoints")
    left = page_text()[start:end]
    for record in PAGE_RULES:
        left = left.replace(record.sentence, "")

    assert " ".join(left.replace("-", "").split()) == (
        "Applications and resource DLLs manage checkpoints by using control codes."
    )


@pytest.mark.parametrize("record", RECORDS, ids=lambda record: record.id)
def test_record_text_is_well_formed(record: Rule) -> None:
    """Title and meaning are short, and no text is empty or padded with spaces."""
    texts = (
        record.title,
        record.sentence,
        record.source,
        record.meaning,
        record.example.ending,
        *record.example.steps,
    )

    assert len(record.title) <= MAX_TITLE
    assert len(record.meaning) <= MAX_MEANING
    assert [text for text in texts if not text or text != " ".join(text.split())] == []


@pytest.mark.parametrize("record", RECORDS, ids=lambda record: record.id)
def test_example_is_concrete(record: Rule) -> None:
    """Every example has three to six steps, names a node and a resource, and has an ending."""
    told = " ".join((*record.example.steps, record.example.ending))

    assert 3 <= len(record.example.steps) <= 6
    assert re.search(r"\bN[1-3]\b", told)
    assert '"SQL Server (A)"' in told
    assert record.example.ending.endswith(".")
    assert [step for step in record.example.steps if not step.endswith(".")] == []


def test_titles_sentences_and_meanings_are_unique() -> None:
    for words in ("title", "sentence", "meaning"):
        assert len({getattr(record, words) for record in RECORDS}) == len(RECORDS)


def test_ambiguities_are_in_order() -> None:
    """A rule lists each of its ambiguities once, in numerical order."""
    order = list(AmbiguityID)
    disordered = [
        record.id
        for record in RECORDS
        if list(record.ambiguities) != sorted(set(record.ambiguities), key=order.index)
    ]

    assert disordered == []


def test_every_ambiguity_touches_a_rule() -> None:
    named = {ambiguity for record in RECORDS for ambiguity in record.ambiguities}

    assert named == set(AMBIGUITIES)


def test_twice_documented_has_two_sources() -> None:
    """A rule that is graded documented twice or contested names at least two sources."""
    single = [
        record.id
        for record in RECORDS
        if record.grade in {Grade.DOCUMENTED_TWICE, Grade.CONTESTED} and "; " not in record.source
    ]

    assert single == []


def test_inferred_rule_states_its_inference() -> None:
    silent = [
        record.id
        for record in RECORDS
        if record.grade is Grade.INFERRED and "is inferred" not in record.sentence
    ]

    assert silent == []


def test_every_grade_is_used() -> None:
    """Every grade occurs except `observed`: no rule rests on a field report alone."""
    assert {record.grade for record in RECORDS} == set(Grade) - {Grade.OBSERVED}


@pytest.mark.parametrize("record", CONTROL_CODE_RULES, ids=lambda record: record.id)
def test_contract_starts_with_its_control_code(record: Rule) -> None:
    kind, function, access = CODES[record.id]
    code = kind << 24 | (MODIFY if access == WRITE else 0) | function << 2 | access

    assert record.sentence.startswith(f"Code 0x{code:08X}. ")


@pytest.mark.parametrize("record", CONTROL_CODE_RULES, ids=lambda record: record.id)
def test_contract_lists_the_published_return_codes(record: Rule) -> None:
    assert answers(record.sentence) == ANSWERS[record.id]


@pytest.mark.parametrize("identifier", [RuleID.IN_BACKUP, "CKPT-IN-BACKUP"])
def test_rule_is_found(identifier: RuleID | str) -> None:
    """A rule is found by its ID, given as a member or as text."""
    assert rule(identifier) is RULES[RuleID.IN_BACKUP]


@pytest.mark.parametrize(
    ("identifier", "message"),
    [
        (
            "CKPT-IN-BACKUPS",
            "unknown rule ID 'CKPT-IN-BACKUPS'; did you mean CKPT-IN-BACKUP?",
        ),
        (
            "ckpt-failover",
            "unknown rule ID 'ckpt-failover'; did you mean CKPT-FAILOVER?",
        ),
        (
            "xyz",
            ("unknown rule ID 'xyz'; expected an ID such as CKPT-CAPTURE-ONLINE"),
        ),
        (
            "",
            ("unknown rule ID ''; expected an ID such as CKPT-CAPTURE-ONLINE"),
        ),
        (
            "\x1b[31m\ud800",
            (r"unknown rule ID '\x1b[31m\ud800'; expected an ID such as CKPT-CAPTURE-ONLINE"),
        ),
        (
            "z" * 1_000_000,
            (f"unknown rule ID '{'z' * 60}'...; expected an ID such as CKPT-CAPTURE-ONLINE"),
        ),
    ],
    ids=["misspelt", "lower-case", "unlike-any", "empty", "hostile", "huge"],
)
def test_unknown_rule_error_suggests_nearest_ids(identifier: str, message: str) -> None:
    with pytest.raises(UnknownRule) as raised:
        rule(identifier)

    assert str(raised.value) == message
    assert raised.value.identifier == identifier


def test_unknown_rule_error_can_be_pickled() -> None:
    error = UnknownRule("CKPT-IN-BACKUPS")
    received = pickle.loads(pickle.dumps(error))  # noqa: S301  # made in the line itself

    assert (str(received), received.identifier) == (str(error), error.identifier)


def test_record_equals_its_deep_copy() -> None:
    record = RULES[RuleID.INSTANCES]

    assert copy.deepcopy(record) == record
