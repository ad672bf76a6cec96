"""Output survives `>` in Windows PowerShell, which decodes it as OEM text and writes UTF-16."""

import json
from pathlib import Path

import pytest

from tests.support.commands import run

NAME = "Zürich 東京 😀"
RESOURCES = [
    {
        "name": name,
        "group": name,
        "possible_owners": ["N1", "N2"],
        "registry_checkpoints": [{"key": "Software\\Acme"}],
    }
    for name in (NAME, "B")
]
DESIGN = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2"],
    "groups": [{"name": NAME, "owner": "N1"}, {"name": "B", "owner": "N2"}],
    "resources": RESOURCES,
}


@pytest.fixture(autouse=True)
def design(tmp_path, monkeypatch):
    """A design with a collision, in the working directory."""
    monkeypatch.chdir(tmp_path)
    Path("design.json").write_text(json.dumps(DESIGN), encoding="utf-8")


def redirected(*arguments):
    """Run a command as `> out` does."""
    text = run(*arguments).stdout.encode().decode("cp437")
    Path("out").write_text(text, encoding="utf-16", newline="\r\n")
    return "out"


@pytest.mark.parametrize(
    "options",
    [
        ("review", "--format", "json"),
        ("review", "--format", "sarif"),
        ("export", "--to", "cluster"),
    ],
)
def test_redirected_json_preserves_non_ascii_names(options):
    """Every character is escaped."""
    text = Path(redirected(*options, "design.json")).read_text(encoding="utf-16")

    assert NAME in json.dumps(json.loads(text), ensure_ascii=False)


def test_output_file_keeps_non_ascii_names_unescaped():
    """`--output` writes UTF-8 without escapes."""
    run("export", "design.json", "--to", "cluster", "--output", "out")

    assert NAME in Path("out").read_text(encoding="utf-8")


def test_since_reads_a_redirected_review():
    """The finding is recognised as the same one."""
    older = redirected("review", "design.json", "--format", "json")
    since = json.loads(run("review", "design.json", "--since", older, "--format", "json").stdout)

    assert not since["since"].get("new")
    assert [finding["fingerprint"] for finding in since["since"]["earlier"]] == [
        finding["fingerprint"] for finding in since["findings"]
    ]


def test_diff_reads_a_redirected_report():
    """A report does not differ from itself."""
    report = redirected("conform", "--model", "mscs-page", "--budget", "1", "--format", "json")

    assert run("conform", "--diff", report, report).returncode == 0
