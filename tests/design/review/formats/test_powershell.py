"""The repair script changes nothing by default and never executes a name as code."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from tree_sitter import Node

from clusckpt.design.review import document_of, read_design, review_design
from clusckpt.design.review.formats.powershell import repair_script
from tests.support.commands import run
from tests.support.design.review.design_and_output import plans_in
from tests.support.design.review.formats.designs import (
    Reviewed,
    hostile,
    resource,
    reviewed,
    sql_server,
)
from tests.support.pages.traces import HOSTILE
from tests.support.powershell.check import PARSER, faults, nodes_in, text_of
from tests.support.samples import TEST_DATA

PRODUCTION = TEST_DATA / "designs/repairs/production.yaml"
"""Four nodes and fourteen resources, with apostrophes, dollars and brackets in their names."""

CHANGING = {
    "Add-ClusterCheckpoint",
    "Move-ClusterGroup",
    "Remove-ClusterCheckpoint",
    "Set-ClusterOwnerNode",
    "Start-ClusterResource",
    "Stop-ClusterResource",
    "reg.exe",
}

BILLING = r"""
            Stop-Member 'Billing service [2]'
            Copy-Key 'Software\Contoso\Bob''s $Billing' 'Software\Contoso\Bob''s $Billing (Billing service [2])'
"""  # noqa: E501 - as it is written

COSTS = r"""# 8501a22e91cb: Billing service [1], Billing service [2] share Software\Contoso\Bob's $Billing
# - First back up the cluster database: the only good data may be in a stored copy or a container.
# - Offline during the repair: Billing service [2], and as a result Billing queue reader and Billing
#   web.
# - You must configure the application of Billing service [2] to use the new names. If there is no
#   setting for that, this repair does not work.
# - Changing possible owners is not an alternative: the resources cannot be kept on separate nodes
#   while each group keeps at least 2 possible owners for failover.
#
"""  # noqa: E501 - as it is written


def script(of: Reviewed) -> str:
    """The script of a review, without its byte order mark."""
    text = repair_script(review_design(of.given), of.document)
    assert text.startswith("\ufeff")
    return text.removeprefix("\ufeff")


def production() -> Reviewed:
    """The review of the realistic cluster."""
    given = read_design([PRODUCTION])
    return Reviewed(given, document_of(review_design(given)))


def commands(source: str) -> set[str]:
    """The names of all commands."""
    return {text_of(one) for one in nodes_in(source) if one.type == "command_name"}


def unasked(source: str) -> set[str]:
    """Return the commands that run without -Apply: those outside steps and -Apply branches."""
    functions = {
        text_of(one.named_children[0]): one
        for one in nodes_in(source)
        if one.type == "function_statement"
    }
    found, waiting = set[str](), [PARSER.parse(source.encode()).root_node]
    while waiting:
        for name in _run_by(waiting.pop()):
            if name not in found:
                found.add(name)
                if name in functions:
                    waiting += functions[name].named_children
    return found


def _run_by(node: Node) -> Iterator[str]:
    """Return the commands that a syntax node runs, including those of the functions it calls."""
    if node.type == "function_statement":
        return
    if node.type == "if_statement" and "$Apply" in text_of(node.named_children[0]):
        yield from _run_by(node.named_children[0])
        return
    if node.type == "command_name":
        yield text_of(node)
    is_step = node.type == "command" and text_of(node).startswith("Step ")
    for child in node.named_children[:1] if is_step else node.named_children:
        yield from _run_by(child)


def test_script_changes_nothing_without_apply() -> None:
    """Every changing command is in a step that runs only with -Apply."""
    source = script(production())

    assert commands(source) >= CHANGING
    assert unasked(source) & CHANGING == set()
    assert unasked(source) > {"Get-Difference", "Invoke-Repair", "Step", "Write-Host"}
    assert unasked(source.replace('Step "bring ', '& "bring ')) >= {"Start-ClusterResource"}


def test_script_matches_the_cmdlet_reference() -> None:
    """The script is validated against the published parameters of each cmdlet it uses."""
    source = script(production())

    assert faults(source) == []
    assert faults(source.replace("Checkpoint -Force", "Checkpoint")) != []


def test_group_data_is_embedded_as_literal_text() -> None:
    """The reviewed state and the planned changes are literals, whatever the names are."""
    source = script(production())

    assert BILLING in source
    assert " else { Invoke-Repair $Plans $Unrepaired $Missing }\n" in source


def test_header_asks_for_a_rehearsal() -> None:
    """The undo script is a copy of this one, so it has the same header."""
    header = script(production()).partition("#>")[0]

    assert "only against a mock cluster" in header
    assert "Rehearse it in a lab" in header


def test_script_lists_downtime_and_manual_steps_first() -> None:
    """The impact of the repair appears before the data."""
    source = script(production())

    assert COSTS in source


def test_the_steps_are_those_of_the_verified_plan() -> None:
    """A step that is removed from the review document is missing from the script too."""
    of = production()
    finding = of.document.findings[0]
    kept = tuple(step for step in finding.repair.commands if "Remove-" not in step.text)
    shorter = replace(finding, repair=replace(finding.repair, commands=kept))
    full, short = (
        script(Reviewed(of.given, replace(of.document, findings=(each,)))).partition("\n$Undo =")[0]
        for each in (finding, shorter)
    )

    (missing,) = set(full.splitlines()) - set(short.splitlines())
    assert missing.split()[0] == "Remove-Checkpoint"


@pytest.mark.parametrize(
    "form", ["text", "json", "html", "markdown", "sarif", "diff", "powershell"]
)
@pytest.mark.parametrize(
    "shared", ["registry_checkpoints: [{key: Software\\X}]", "crypto_checkpoints: [1\\P\\K]"]
)
def test_every_format_with_a_repair_shows_the_backup(
    tmp_path: Path, form: str, shared: str
) -> None:
    """A container always needs it, and a key does if both resources are on one node."""
    for owner in ("N1", "N2"):
        path = tmp_path / "design.yaml"
        path.write_text(
            "format: clusckpt-cluster/1\nnodes: [N1, N2]\n"
            f"groups: [{{name: A, owner: N1}}, {{name: B, owner: {owner}}}]\nresources:\n"
            + "".join(
                f"- {{name: {name}, group: {name}, possible_owners: [N1, N2], {shared}}}\n"
                for name in "AB"
            ),
            "utf-8",
        )
        output = run("review", path, "--format", form).stdout

        is_needed = owner == "N1" or "crypto" in shared
        assert ("First back up the cluster database" in output) is is_needed


def test_findings_of_a_group_share_one_plan() -> None:
    """A group goes offline once for all of its findings, and has its nodes to move to."""
    shared = [resource(name, "N1", rf"Software\{name}") for name in "AB"]
    both = resource("C", "N1", r"Software\A", r"Software\B")
    source = plans_in(script(reviewed(*shared, both))).partition("\n$Undo =")[0]

    assert source.count("Group = 'N1/C'") == 1
    assert source.count("Resource = 'C'") == 2
    assert source.count("Stop-Member 'C'") == 1
    assert "Group = 'N1/A'" not in source


@pytest.mark.parametrize(
    "name",
    [
        HOSTILE,
        "'; Remove-Item C:\\ -Recurse; '",
        "\u2019; Remove-Item C:\\ -Recurse; \u2019",
        "a\nRemove-Item C:\\ -Recurse",
        "a\u0085Remove-Item C:\\ -Recurse",
        "#> Remove-Item C:\\ <#",
        "$(Remove-Item C:\\)",
        '`"}; Remove-Item C:\\; {',
    ],
)
def test_hostile_names_do_not_inject_commands(name: str) -> None:
    """For any name, the script has the same commands and no syntax error."""
    source = script(hostile(name))

    assert faults(source) == []
    assert commands(source) <= commands(script(production()))
    assert all(one.isprintable() for one in source.splitlines())


def test_unsafe_names_are_left_for_manual_repair() -> None:
    """The script skips names that are unreadable or that reg.exe would corrupt."""
    told = "N1/B: repair it manually, because a name has an unprintable character"

    for key, found in ((r'Software\"X"', True), (r"Software\“X”", False)):
        source = script(reviewed(resource("A", "N1", key), resource("B", "N1", key)))

        assert (told in source) is found


def test_unrepaired_finding_gets_reason_and_alternatives() -> None:
    source = script(sql_server())

    assert "# - This script does not repair it: SOFTWARE\\Microsoft\\SQL Server Crypto" in source
    assert "# - Anti-affinity: give SQL Server (A) and SQL Server (B) a common name in" in source
    assert "$Plans = @()" in source
    assert "$Unrepaired = @('finding " in source


def test_script_without_findings_reports_nothing_to_do() -> None:
    source = script(reviewed(resource("A", "N1", r"Software\X")))

    assert source.endswith("# There is nothing to repair.\n")
    assert "Invoke-Repair" not in unasked(source)


def test_partial_owner_list_is_left_out_of_the_plans() -> None:
    """A node on which a resource was seen is not a complete list of possible owners."""
    seen = [
        replace(resource(name, "N1", "Software\\X", owners=("N1",)), not_known=("possible_owners",))
        for name in "AB"
    ]
    source = plans_in(script(reviewed(*seen)))

    assert "Owners = @();" in source
    assert "Owners = @('N1')" not in source
