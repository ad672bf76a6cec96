"""The claim that a setting survives is refuted for a design with a collision."""

import msgspec
import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt_proofs.queries import check_invariant, load_queries
from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource
from tests.support.project.installations import REPOSITORY

EXAMPLES = REPOSITORY / "docs/examples"


def answer(query, design, reading="mscs-page", **options):
    (claim,) = load_queries(EXAMPLES / query)
    return check_invariant(claim, design=design, reading=reading, **options)


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("roles", [0, 20])
def test_a_plain_run_refutes_it_and_the_model_confirms_the_data(roles, tmp_path):
    design = clusckpt.load_cluster(EXAMPLES / "cluster.yaml")
    names = [f"Role{number}" for number in range(roles)]
    more = (
        Resource(name, name, registry_checkpoints=(RegistryCheckpoint(f"Software\\{name}"),))
        for name in names
    )
    groups = (*design.groups, *(Group(name, "N2") for name in names))
    design = replace(design, groups=groups, resources=(*design.resources, *more))

    (tmp_path / "design.json").write_bytes(msgspec.json.encode(design))

    result = answer("survives.py", tmp_path / "design.json")

    assert result.verdict == "violated"
    assert len(result.steps) == 7
    key = "Software\\Acme\\Billing"
    assert result.trace.header.registry["N1"][key] != result.trace.header.registry["N2"][key]
    assert (
        result.trace.lines[-1].observed.registry["N1"][key]
        == (result.trace.header.registry["N2"][key])
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("query", "design", "reading", "verdict"),
    [
        ("survives.py", "cluster-repaired.yaml", "mscs-page", "proved"),
        ("survives.py", "cluster-repaired.yaml", "windows-observed", "violated"),
        ("survives.py", "cluster.yaml", "windows-observed", "violated"),
        ("own_data.py", "cluster-repaired.yaml", "windows-observed", "proved"),
        ("own_data.py", "cluster.yaml", "windows-observed", "violated"),
    ],
)
def test_the_answers_of_the_guide(query, design, reading, verdict):
    assert answer(query, EXAMPLES / design, reading).verdict == verdict


@pytest.mark.long
def test_the_search_refutes_it_if_both_groups_start_on_one_node(tmp_path):
    """No plain run does, because both copies then start equal."""
    text = (EXAMPLES / "cluster.yaml").read_text("utf-8").replace("owner: N2", "owner: N1")
    (tmp_path / "design.yaml").write_text(text, "utf-8")

    assert answer("survives.py", tmp_path / "design.yaml").verdict == "violated"
