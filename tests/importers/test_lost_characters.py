"""A character that an encoding has lost matters in a name, a key or a command, and nowhere else."""

import json

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import load_reading
from clusckpt.files.traces.trace_file import dump_trace, parse_trace

DESIGN = """\
# Größe
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G1, owner: N1}, {name: G2, owner: N2}]
resources:
  - {name: A, group: G1, possible_owners: [N1, N2], registry_checkpoints: [{key: Software\\KEY}]}
  - {name: B, group: G2, possible_owners: [N1, N2], registry_checkpoints: []}
"""
ADD = "Add-ClusterCheckpoint -ResourceName B -RegistryCheckpoint"
TABLE = (
    "PS C:\\> Get-ClusterCheckpoint\n\nResource  Name\n--------  ----\nB         Software\\Büro\n"
)
EVIDENCE = {
    "table.txt": (5, TABLE),
    "rows.csv": (2, '"Resource","Name"\n"B","Software\\Büro"\n'),
    "rows.json": (2, '[{"Resource": "B",\n"Name": "Software\\\\Büro"}]'),
    "add.ps1": (2, f"# Größe\n{ADD} 'Software\\Büro'\n"),
    "add.cmd": (2, "@echo off\ncluster res B /addcheck:Software\\Büro\n"),
}
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1"],
    "groups": [{"name": "G"}],
    "resources": [{"name": "A", "group": "G"}],
}
HEADER = json.dumps({"format": "clusckpt-trace/1", "cluster": CLUSTER})
WRITE = '{"call": "RegSetValueEx", "node": "N1", "key": "%s", "name": "V", "value": "%s"}'


def in_1252(text):
    return text.encode("cp1252")


def converted_wrongly(text):
    return text.encode("cp1252").decode(errors="replace").encode("utf-16")


DAMAGE = pytest.mark.parametrize("damage", [in_1252, converted_wrongly])


@pytest.fixture
def write(tmp_path):
    def write(name, content):
        (tmp_path / name).write_bytes(content)
        return tmp_path / name

    return write


def names_the_cause(message):
    return all(word in message for word in ("GetEncoding(1252)", "OEM", "850"))


@DAMAGE
@pytest.mark.parametrize("name", EVIDENCE)
def test_a_garbled_key_is_unreadable_and_hides_no_collision(write, name, damage):
    line, text = EVIDENCE[name]
    design = write("design.yaml", DESIGN.replace("KEY", "Büro").encode())

    clean = clusckpt.review([design, write(name, text.encode())])
    damaged = clusckpt.review([design, write(name, damage(text))])

    assert (clean.status, damaged.status, damaged.findings) == (1, 3, ())
    assert any(part.line == line and names_the_cause(part.next_step) for part in damaged.unreadable)


def test_the_review_goes_on_beside_a_garbled_key(write):
    design = write("design.yaml", DESIGN.replace("KEY", "App").encode())
    script = f"{ADD} 'Software\\Büro'\n{ADD} 'Software\\App'\n"

    report = clusckpt.review([design, write("add.ps1", in_1252(script))])

    assert [finding.roots for finding in report.findings] == [("Software\\App",)]
    assert [part.line for part in report.unreadable] == [1]


def test_a_garbled_dash_makes_its_command_unreadable(write):
    design = write("design.yaml", DESIGN.replace("KEY", "App").encode())
    script = ADD.replace("-Reg", "\N{EN DASH}Reg") + " Software\\App\n"

    report = clusckpt.review([design, write("add.ps1", in_1252(script))])

    assert report.status == 3
    assert names_the_cause(report.unreadable[0].next_step)


@DAMAGE
def test_comments_and_messages_may_be_garbled(write, damage):
    design = write("design.yaml", damage(DESIGN.replace("KEY", "App")))
    script = f"Write-Host 'Größe #1'\n{ADD} Software\\Other  # für B\n"

    assert clusckpt.review([design, write("add.ps1", damage(script))]).status == 0


@DAMAGE
@pytest.mark.parametrize("load", [clusckpt.review, clusckpt.load_cluster])
def test_a_design_with_a_garbled_key_is_refused(write, load, damage):
    with pytest.raises(UnusableInput) as refused:
        load(write("design.yaml", damage(DESIGN.replace("KEY", "Büro"))))

    assert refused.value.line == 6
    assert names_the_cause(str(refused.value))


def test_a_reading_file_may_have_a_bad_byte_only_in_a_comment(write):
    text = '# für uns\nformat = "clusckpt-reading/1"\nname = "ours"\nbase = "mscs-page"\n'
    text += 'summary = "Our cluster."\n'

    assert load_reading(write("a.toml", in_1252(text))).name == "ours"
    with pytest.raises(UnusableInput, match=r":3: .*encoding"):
        load_reading(write("a.toml", in_1252(text.replace("ours", "büro"))))


@pytest.mark.parametrize(
    ("damage", "key", "value"),
    [(in_1252, "Büro", "a"), (in_1252, "App", "ü"), (converted_wrongly, "Büro", "a")],
)
def test_a_trace_with_a_bad_byte_or_a_garbled_name_is_refused(write, damage, key, value):
    path = write("a.jsonl", damage(f"{HEADER}\n# für uns\n{WRITE % (key, value)}\n"))

    with pytest.raises(UnusableInput) as refused:
        clusckpt.load_trace(path)

    assert clusckpt.check(path).status == 2
    assert refused.value.line == 3
    assert names_the_cause(str(refused.value))


def test_a_trace_keeps_a_replacement_character_that_is_data():
    line = WRITE % ("\\ufffd", "\ufffd")
    trace = parse_trace(f"{HEADER}\n{line}", "a.jsonl")

    assert (trace.lines[0].event.key, trace.lines[0].event.value) == ("\ufffd", "\ufffd")
    assert parse_trace(dump_trace(trace), "a.jsonl") == trace


def test_an_export_whose_only_key_is_garbled_names_the_cause(write):
    export = write("a.reg", in_1252("REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\Software\\Büro]\n"))

    with pytest.raises(UnusableInput, match=r":3: .*encoding"):
        clusckpt.review(export)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.txt", TABLE.replace("Büro", "Other") + "\nPrüfpunkt für B: Software\\App\n"),
        ("a.ps1", f'Write-Host "Start\u201d\n{ADD} Software\\App\nWrite-Host \u201cDone"\n'),
        ("a.ps1", f"Write-Host \u201cAdding #1\u201d; {ADD} Software\\App\n"),
    ],
)
def test_a_lost_character_does_not_hide_a_line_about_a_checkpoint(write, name, text):
    design = write("design.yaml", DESIGN.replace("KEY", "App").encode())

    assert clusckpt.review([design, write(name, in_1252(text))]).status == 3


def test_the_review_goes_on_beside_a_garbled_export(write):
    design = write("design.yaml", DESIGN.replace("KEY", "App").encode())
    script = write("add.ps1", f"{ADD} Software\\App".encode())
    export = write("a.reg", in_1252("REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\Software\\Büro]\n"))

    assert clusckpt.review([design, script, export]).status == 1


def test_a_garbled_comment_is_not_blamed_for_an_unknown_key(write):
    design = write("design.yaml", DESIGN.replace("KEY", "App").encode())

    report = clusckpt.review([design, write("a.ps1", in_1252(f"{ADD} $key # Größe\n"))])

    assert "$key" in report.unreadable[0].reason
    assert "encoding" not in report.unreadable[0].reason
