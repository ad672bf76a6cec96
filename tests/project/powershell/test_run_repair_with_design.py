"""The script for a design beside the cluster's output runs on the cluster of that output."""

import pytest
from msgspec.structs import replace

from clusckpt.design.review import read_design
from tests.support.design.review.design_and_output import sample, script_of
from tests.support.messages import assert_facts
from tests.support.powershell.harness import run
from tests.support.powershell.repairs import PRELUDE, for_mock

CORE = r"SOFTWARE\Litware\Core"
RENAMED = f"{CORE} (Quote)"


def applied(script, cluster, key=CORE, times=1):
    return run(
        PRELUDE + "& $repair -Apply\n" * times,
        cluster,
        {"A1": {key: {"Account": "Quote"}}},
        online=[resource.name for resource in cluster.resources],
        answers=["yes"] * 9,
        arguments={"Script": for_mock(script)},
    )


@pytest.mark.parametrize(
    "name", ["script-refuses", "script-renames-healthy", "script-absent-resource"]
)
def test_only_the_real_collision_is_repaired(name):
    design, output = sample(name)
    cluster = read_design([output]).cluster
    before = {r.name: [entry.key for entry in r.registry_checkpoints] for r in cluster.resources}
    result = applied(script_of(design, output), cluster)

    assert result.status == 0, result.errors
    assert {n: r.checkpoints for n, r in result.resources.items()} == before | {"Quote": [RENAMED]}
    assert sum(command.startswith("Stop-") for command in result.done) == 1


@pytest.fixture
def files(tmp_path):
    """A design, with output that shows only that Quote exists."""
    design, output = tmp_path / "design.yaml", tmp_path / "output.txt"
    web = (
        "  - {name: Web, group: Sales, possible_owners: [A1, A2, B1, B2], dependencies: [Quote]}\n"
    )
    text = sample("script-refuses")[0].read_text(encoding="utf-8")
    design.write_text(text + web, encoding="utf-8")
    table = "Name  State  OwnerGroup ResourceType\n----  -----  ---------- ------------\n"
    row = "Quote Online Sales      Generic Service\n"
    output.write_text(f"PS C:\\> Get-ClusterResource Quote\n\n{table}{row}", encoding="utf-8")
    return design, output


@pytest.mark.parametrize("strategy", ["names", "owners"])
def test_true_facts_from_the_design_allow_the_repair_and_a_rerun(files, strategy):
    script = script_of(*files, "--repair", strategy)
    result = applied(script, read_design(files[:1]).cluster, times=2)

    assert "# - The possible owners of Pick: A1, A2, B1, B2" in script
    assert result.status == 0, result.errors
    assert result.output.count("every step as complete") == 2


def test_wrong_facts_from_the_design_stop_the_script_before_any_change(files):
    designed = read_design(files[:1]).cluster
    quote, pick, web = designed.resources
    sales, depot = designed.groups
    pick = replace(pick, possible_owners=("B1", "B2"), registry_checkpoints=())
    cluster = replace(
        designed,
        nodes=(*designed.nodes, "C1"),
        groups=(sales, replace(depot, owner="B2")),
        resources=(quote, pick, replace(web, group="Depot", dependencies=())),
    )
    result = applied(script_of(*files), cluster, r"SOFTWARE\Wow6432Node\Litware\Core")

    assert (result.status, result.done) == (1, [])
    assert_facts(
        result.errors,
        "also has C1",
        "other registry view",
        "Pick lacks A1",
        "Pick does not checkpoint",
        "Web is not in Sales",
        "Web does not depend on Quote",
        "Depot is not on B1",
    )
