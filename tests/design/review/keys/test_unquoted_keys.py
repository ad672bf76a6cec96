"""A key that YAML splits at a comma, or joins at a line break, never hides a collision."""

import random
from codecs import BOM_UTF8
from pathlib import Path

import pytest
import yaml

import clusckpt
from tests.support.commands import run
from tests.support.messages import assert_facts

CORE = r"Software\Acme\Core"
LOG = r"Software\Acme\Log"
INC = r"Software\Acme, Inc.\Core"
LONG = r"Software\Northwind Traders International Business Solutions And Accounting"


def block(first, *lines):
    """Return a list of one item, on several lines."""
    return "\n        ".join((f"\n      - {first}", *lines))


@pytest.fixture
def design(tmp_path):
    def saved(*lists, owners=("N1, N2", "N1, N2"), groups="G0, G1", **options):
        """Save a design with a resource for each list. The first list begins on line 8."""
        text = f"format: clusckpt-cluster/1\nnodes: [N1, N2]\ngroups: [{groups}]\nresources:\n"
        for index, keys in enumerate(lists):
            text += (
                f"  - name: R{index}\n    group: G{index}\n"
                f"    possible_owners: [{owners[index]}]\n    registry_checkpoints: {keys}\n"
            )
        path = tmp_path / "design.yaml"
        path.write_text(text, **{"encoding": "utf-8", **options})
        return str(path)

    return saved


HIDDEN = {
    "no dash": (block(LOG, CORE), CORE, "add a dash before the key on line 10"),
    "indented dash": (block(LOG, f"- {CORE}"), CORE, "align the dash on line 10"),
    "first key": (block(CORE, LOG), CORE, "dash"),
    "three keys": (block(LOG, CORE, r"System\Acme"), CORE, "line 11"),
    "hive": (block(LOG, f"HKLM:\\{CORE}"), CORE, "dash"),
    "misspelt": (block(LOG, "Software/Acme/Core"), CORE, "dash"),
    "short names": (block("App", "Data"), "Data", "dash"),
    "column 80": (block(LONG[:72], CORE), CORE, "dash"),
    "no comma": (f"[{LOG}\n      {CORE}]", CORE, "add a comma before the key on line 9"),
    "comma": (f"[{INC}]", INC, "single quotes around the whole key on line 8"),
    "comma at the end": (r"[HKLM\Software\Acme, Inc.]", INC, "quotes"),
    "between keys": (f"[{LOG}, {INC}, Data]", INC, "quotes"),
    "two commas": (r"[Software\A, B,C\D]", r"Software\A, B,C\D", "quotes"),
    "apostrophe": (r"[Software\O'B, Inc.]", r"Software\O'B, Inc.", "double each apostrophe"),
    "joined apostrophe": (block(r"Software\O'B", CORE), CORE, "double each apostrophe"),
    "number": (block(f"{LOG} #2"), f"'{LOG} #2'", "single quotes around the whole key on line 9"),
    "number and comment": (block(rf"{LOG} #2\A #b  # c"), rf"'{LOG} #2\A'", "quotes"),
    "number in a field": (block(f"key: {LOG} #2"), f"'{LOG} #2'", "quotes"),
    "number in a view": (
        block(f"key: {LOG} #2", "view: 32"),
        f"{{key: '{LOG} #2', view: 32}}",
        "quotes",
    ),
    "like a root": (r"[Software\Acme, Security\X]", r"Software\Acme, Security\X", "quotes"),
}


@pytest.mark.parametrize(("keys", "other", "advice"), HIDDEN.values(), ids=HIDDEN)
def test_a_hidden_collision_does_not_pass(design, keys, other, advice):
    review = clusckpt.review(design(keys, block(other)))

    assert (review.status, review.free) == (3, ())
    assert any(advice in entry.missing for entry in review.not_known)
    assert clusckpt.review(design(keys, block(other), owners=("N1", "N2"))).status == 0
    assert clusckpt.review(design(keys, r"[Software\Other]")).status == 0


@pytest.mark.parametrize(("own", "shared"), [(LOG, CORE), ("App", "Data"), (LOG * 3, CORE * 3)])
def test_the_same_mistake_in_both_resources_does_not_pass(design, own, shared):
    assert clusckpt.review(design(block(f"{own}0", shared), block(f"{own}1", shared))).status == 3


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize("newline", ["\r\n", "\r"])
def test_encodings_and_line_ends_change_nothing(design, encoding, newline):
    lists = "[Software\\Büro\U0001f600, Inc.]", block(LOG, "Software\\Büro\U0001f600, Inc.")
    expected = clusckpt.review(design(*lists))

    assert expected.status == 3
    assert clusckpt.review(design(*lists, encoding=encoding, newline=newline)) == expected


@pytest.mark.parametrize("count", [1, 2, 3])
def test_byte_order_marks_change_nothing(design, count):
    path = Path(design(block(LOG, CORE), block(CORE)))
    expected = clusckpt.review(path)
    path.write_bytes(BOM_UTF8 * count + path.read_bytes())

    assert expected.status == 3
    assert clusckpt.review(path) == expected


@pytest.mark.parametrize(
    ("keys", "facts"), [(block(LOG, CORE), [LOG, CORE, "dash"]), (f"[{INC}]", [INC, "quotes"])]
)
def test_every_route_warns_about_a_likely_mistake(design, capsys, keys, facts):
    path = design(keys)
    (warning,) = clusckpt.review(path).advice
    clusckpt.load_cluster(path)

    assert warning.id == "doubtful-key"
    assert_facts(" ".join(warning.places), *facts)
    assert_facts(capsys.readouterr().err, *facts)
    assert facts[-1] in run("export", path, "--to", "cluster").stderr


@pytest.mark.parametrize("other", [r"[Software\Acme, Inc.\Api]", r"[Software\Other, Inc.\Core]"])
def test_a_finding_on_a_fragment_gets_the_advice_instead_of_a_repair(design, other):
    path = design(f"[{INC}]", other)
    (finding,) = clusckpt.review(path).findings

    assert not finding.repair.names
    assert_facts(finding.repair.refusal, "R0", "quotes", "line 8", "R1", "line 12")
    assert clusckpt.review(path, fail_on="never").status == 3


@pytest.mark.parametrize(
    "lists",
    [
        (block(r"Software\Acme Software\App"), r"[Software\App]"),
        (block(f"{LOG} # 2"), block(f"'{LOG} # 2'")),
        (block(f"'{LOG}' #2"), block(f"'{LOG} #2'")),
        (block(f"{LOG} #old"), block(f"{LOG} #old")),
        (block(f"{LOG} #why?"), block(f"'{LOG} #2'")),
        (block(f"{LOG} #old, {CORE}"), block(CORE)),
        ("[App, Data]", "[App]"),
        ("[App, Data]", "[Other]"),
        (f"[{CORE}, Sofware\\Other]", f"[{CORE}]"),
        (r"['Software\Acme', Inc.\Core]", block(INC)),
        (block(r"Software\Acme") + block(r"Inc.\Core"), block(INC)),
        (block(f"'{LOG}", f"{CORE}'"), block(CORE)),
        (block(">-", LOG, CORE), block(CORE)),
        (block(LONG[:70], CORE), block(LONG[:70], LOG)),
        (block(f"key: {LONG}", f"  {CORE}"), block(f"key: {LONG}", f"  {LOG}")),
        (block(r"Software\Acme", r"Tools\A"), block(r"Software\Acme", r"Tools\B")),
    ],
)
def test_other_designs_are_reviewed_as_if_they_had_no_source(design, lists):
    path = design(*lists)
    review = clusckpt.review(path)
    expected = clusckpt.review(clusckpt.load_cluster(path))

    for field in ("status", "findings", "advice", "not_known"):
        assert getattr(review, field) == getattr(expected, field)


@pytest.mark.parametrize("flow", [False, None])
def test_the_keys_of_a_yaml_writer_are_not_doubted(tmp_path, flow):
    draw = random.Random(1)  # noqa: S311 - test data
    words = ["-", "International", "Accounting", r"Software\App"]
    keys = [rf"Software\K{n} {' '.join(draw.choices(words, k=12))} X" for n in range(20)]
    lists = [[*keys, INC], [r"Software\App X"]]
    resources = [
        {"name": f"R{index}", "group": "G", "registry_checkpoints": entries}
        for index, entries in enumerate(lists)
    ]
    content = {"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": ["G"]}
    text = yaml.safe_dump(content | {"resources": resources}, default_flow_style=flow)
    (tmp_path / "design.yaml").write_text(text, encoding="utf-8")
    review = clusckpt.review(tmp_path / "design.yaml")

    assert keys[0] not in text
    assert (review.status, review.advice) == (0, ())


def test_an_error_that_missing_quotes_cause_advises_them(design):
    group = run("review", design("[A]", groups="No, G0"))
    duplicate = run("review", design(f"[{INC}, {INC}2]"))

    assert_facts(group.stderr, "groups[0]", "name", "quotes")
    assert_facts(duplicate.stderr, "comma", "quotes")


def test_a_forgotten_dash_after_a_long_line_hides_no_collision(design):
    assert clusckpt.review(design(block(LONG[:73], CORE), block(CORE))).status == 3
