"""A design that is typed from memory is read, or its first error shows a complete one."""

import json

import pytest
import yaml

import clusckpt
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.files.designs.design_examples import COMPLETE_DESIGN
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.schemas import committed_schema
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DESIGNS = TEST_DATA / "designs/spellings-and-mistakes"
SHORT = r"""format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [G1, {name: G2, owner: N2}]
resources:
  - name: Shop
    group: G1
    registry_checkpoints: [HKLM\Software\Shop, {key: Software\Old, view: 32}]
    required_keys: [Software\Shop\Db]
"""


def saved(folder, text, name="design.yaml"):
    path = folder / name
    path.write_text(text, "utf-8")
    return path


@pytest.mark.parametrize("text", [SHORT, json.dumps(yaml.safe_load(SHORT))], ids=["yaml", "json"])
def test_plain_strings_are_written_as_objects_without_a_guessed_owner(tmp_path, text):
    written = json.loads(dump_cluster(clusckpt.load_cluster(saved(tmp_path, text))))

    assert written["groups"] == [{"name": "G1"}, {"name": "G2", "owner": "N2"}]
    assert written["resources"] == [
        {
            "name": "Shop",
            "group": "G1",
            "registry_checkpoints": [
                {"key": r"Software\Shop"},
                {"key": r"Software\Old", "view": "32"},
            ],
            "required_keys": [{"key": r"Software\Shop\Db"}],
        }
    ]


def test_the_schemas_of_a_design_and_a_header_allow_plain_strings():
    validator = pytest.importorskip("jsonschema").Draft202012Validator
    design = yaml.safe_load(SHORT.replace("32", '"32"'))
    header = {"format": "clusckpt-trace/1", "cluster": design}

    assert validator(committed_schema("cluster-1.schema.json")).is_valid(design)
    assert validator(committed_schema("trace-1.schema.json")).is_valid(header)


@pytest.mark.parametrize(
    "item", [r"key:Software\A", r"key = Software\A", r"Software\A view=32", r"HKCU\A", "''"]
)
def test_a_string_that_is_no_key_is_rejected_at_its_line(tmp_path, item):
    with pytest.raises(UnusableInput) as raised:
        clusckpt.review(saved(tmp_path, SHORT.replace(r"HKLM\Software\Shop", item)))

    assert raised.value.line == 7


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("format: clusckpt-cluster/1\n", ""),
        ("    group: G1\n", ""),
        ("groups: [G1, {name: G2, owner: N2}]\n", ""),
        ("registry_checkpoints", "checkpoints"),
        ("[N1, N2]", "N1"),
        ("[G1,", "[1,"),
        ("  - name: Shop", "  Shop:"),
    ],
)
def test_an_error_about_a_field_ends_with_a_design(tmp_path, right, wrong):
    result = run("review", saved(tmp_path, SHORT.replace(right, wrong)))

    assert result.returncode == 2
    assert result.stderr.endswith(f"{COMPLETE_DESIGN}\n")


def test_the_design_in_the_first_error_passes_as_it_is_printed(tmp_path):
    printed = run("review", DESIGNS / "first-design.yaml").stderr.splitlines()[-6:]
    report = clusckpt.review(saved(tmp_path, "\n".join(printed)))

    assert (report.status, report.advice) == (0, ())


@pytest.mark.parametrize("name", ["design.yaml", "design.txt"])
@pytest.mark.parametrize(
    ("text", "status"),
    [
        ((DESIGNS / "no-format-line.yaml").read_text("utf-8"), 3),
        ("nodes: [A, B]\nresources:\n- name: Web\n  keys: [Software\\Web]\n", 2),
        ("resources:\n  Web:\n    checkpoint: Software\\Web\n", 3),
        ("cluster:\n  Servers: [A, B]\n  Roles: [Web]\n", 2),
        ('{"nodes": ["A"], "resources": [{"name": "Web", "checkpoints": ["Software"]}]}', 2),
    ],
    ids=["checkpoints", "keys", "mapping", "nested", "json"],
)
def test_a_design_without_a_format_is_told_so(tmp_path, name, text, status):
    result = run("review", saved(tmp_path, text, name))
    output = unwrapped(result.stdout + result.stderr)

    assert result.returncode == status
    assert_facts(output, 'missing field "format"', "format: clusckpt-cluster/1")
    assert (result.stdout + result.stderr).endswith(f"{COMPLETE_DESIGN}\n")
    assert "export" not in output


COLLIDING = r"""format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [G1, G2]
resources:
  - name: Payroll
    group: G1
    possible_owners: [N1, N2]
    registry_checkpoints: [HKLM\Software\Acme]
    required_keys: [Software\Acme\Db]
  - name: Web
    registry_checkpoints: [Software\Acme\Web]
    required_keys: [Software\Acme\Web\Db]
    group: G2
    possible_owners: [N1, N2]
"""


def test_a_repair_edits_plain_strings(tmp_path):
    diff = run("review", saved(tmp_path, COLLIDING), "--format", "diff").stdout

    assert_facts(diff, "+    registry_checkpoints: [Software", "+    required_keys: [Software")


def test_a_finding_has_the_lines_of_plain_strings(tmp_path):
    sarif = run("review", saved(tmp_path, COLLIDING), "--format", "sarif").stdout

    assert_facts(sarif, '"startLine": 8', '"startLine": 11')


@pytest.mark.parametrize(
    "text", ["kind: Kustomization\nresources: [a.yaml]\n", '{"nodes": [1], "links": []}']
)
def test_a_file_of_another_tool_is_not_called_a_design(tmp_path, text):
    result = run("review", saved(tmp_path, text))

    assert result.returncode == 2
    assert "looks like a design" not in result.stderr
