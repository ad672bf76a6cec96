"""`clusckpt review --format`: every format is written to the requested file."""

from importlib.resources import files
from pathlib import Path

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.cli.options import ReviewFormat
from clusckpt_spec.readings import READINGS

DESIGN = files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml")
BEGINNINGS = {
    ReviewFormat.TEXT: "Review of SQL Server with key management: fails; 1 finding",
    ReviewFormat.JSON: '{\n  "format": "clusckpt-review/1"',
    ReviewFormat.HTML: "<!DOCTYPE html>",
    ReviewFormat.MARKDOWN: "# Checkpoint review of `SQL Server with key management`",
    ReviewFormat.SARIF: '{\n  "$schema": ',
    ReviewFormat.SVG: '<svg class="design-map"',
    ReviewFormat.DOT: 'digraph "SQL Server with key management" {',
    ReviewFormat.GRAPHML: "<graphml ",
    ReviewFormat.DIFF: "",
    ReviewFormat.POWERSHELL: "\ufeff<#\nRepairs a cluster design.",
}


@pytest.mark.parametrize("form", ReviewFormat)
def test_every_format_is_written_to_the_output_file(form: ReviewFormat, tmp_path: Path) -> None:
    """The exit status is 1 because the design has a finding."""
    output = tmp_path / "review"
    arguments = ["review", str(DESIGN), "--format", form, "--output", str(output)]
    result = CliRunner().invoke(app, arguments)

    assert result.exit_code == 1
    assert output.read_text(encoding="utf-8").startswith(BEGINNINGS[form])


def test_html_report_shows_runs_without_the_witness_option() -> None:
    """The report shows a run that loses data."""
    result = CliRunner().invoke(app, ["review", str(DESIGN), "--format", "html"])

    assert "A run that loses data" in result.output


@pytest.mark.parametrize("reading", READINGS)
def test_html_report_is_generated_under_every_reading(reading: str) -> None:
    """Under live-pair, which restores nothing, the report has no run that loses data."""
    arguments = ["review", str(DESIGN), "--format", "html", "--reading", reading]
    result = CliRunner().invoke(app, arguments)

    assert result.exit_code == 1
    assert ("A run that loses data" in result.output) is (reading != "live-pair")
