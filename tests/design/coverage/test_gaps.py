"""The coverage check warns about missing checkpoints, and only where the input shows them."""

import pytest

import clusckpt
from clusckpt.files.designs.cluster_file import dump_cluster, load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, RegistryCheckpoint, Resource
from tests.support.commands import run
from tests.support.design.coverage import cases
from tests.support.design.coverage.cases import SQL, advice_ids, cluster, resource, review_json

PARTIAL = ("registry_checkpoints",)
ACME = r"SOFTWARE\Acme"


def instance(name, *keys, group=None, **fields):
    """Return a SQL Server resource in its own group; keys are relative to the product's key."""
    keys = (rf"{SQL}\{key}" for key in keys)
    return resource(name, group or name, *keys, type="SQL Server", **fields)


def warnings(design):
    """Return the places of each piece of advice."""
    return {advice.id: list(advice.places) for advice in clusckpt.review(design).advice}


A = instance("SQL Server (A)", r"MSSQL15.A\MSSQLServer", r"MSSQL15.A\Replication")


@pytest.mark.parametrize(
    ("path", "expected", "status"),
    [
        (cases.HEALTHY, [], 0),
        (cases.NO_CHECKPOINTS, ["missing-checkpoint"], 1),
        (cases.TWO_VERSIONS, ["mixed-versions"], 0),
        (cases.OTHER_GROUP, ["checkpoint-in-other-group"], 1),
    ],
)
def test_collector_exports_give_expected_warnings(path, expected, status, tmp_path):
    """The result is the same after an export, and with pseudonyms."""
    exported, names = tmp_path / "cluster.json", tmp_path / "names.json"
    run("export", path, "--to", "cluster", "--stand-ins", names, "--output", exported)

    assert advice_ids(review_json(path)) == expected
    assert advice_ids(review_json(path, "--stand-ins", names)) == expected
    assert advice_ids(review_json(exported)) == expected
    assert run("review", path).returncode == status
    assert run("review", path, "--fail-on", "advice").returncode == (1 if expected else 0)


@pytest.mark.parametrize(
    "resources",
    [
        pytest.param(
            [resource("SQL Server (AG)", "G", type="SQL Server Availability Group"), A],
            id="availability group",
        ),
        pytest.param(
            [resource("SQL Server Agent (B)", "G", type="SQL Server Agent"), A], id="agent"
        ),
        pytest.param(
            [instance("SQL Server", r"MSSQL15.MSSQLSERVER\MSSQLServer")], id="default instance"
        ),
        pytest.param([instance("sql server (b)", r"mssql10_50.B\mssqlserver")], id="case"),
        pytest.param([instance("Payroll", r"MSSQL15.PAY\MSSQLServer")], id="renamed resource"),
        pytest.param([instance("SQL Server (B)", r"MSSQL15.CUSTOM\MSSQLServer")], id="custom ID"),
        pytest.param([instance("SQL Server (B)", r"MSSQL.2\MSSQLServer")], id="2005"),
        pytest.param([instance("SQL Server (B)", r"B\MSSQLServer")], id="2000"),
        pytest.param(
            [
                resource(
                    "SQL Server",
                    "G",
                    r"SOFTWARE\Microsoft\MSSQLServer\MSSQLServer",
                    type="SQL Server",
                )
            ],
            id="2000 default",
        ),
        pytest.param([instance("SQL Server (B)", "MSSQL15.B"), A], id="parent key"),
        pytest.param([instance("SQL Server (B)", not_known=PARTIAL), A], id="partial list"),
        pytest.param(
            [instance("SQL Server (B)", group="G"), resource("Name", "G", not_known=PARTIAL)],
            id="partial list in the group",
        ),
        pytest.param(
            [
                instance("SQL Server (B)"),
                resource("Name", f"{UNKNOWN_GROUP}Name", cases.SETTINGS_OF_B),
            ],
            id="holder's group unknown",
        ),
        pytest.param(
            [
                instance("SQL Server (B)", group=f"{UNKNOWN_GROUP}B"),
                resource("Name", "G", rf"{SQL}\MSSQL.1\MSSQLServer"),
            ],
            id="own group unknown",
        ),
        pytest.param(
            [
                instance("SQL Server (B)", r"MSSQL15.B\MSSQLServer", r"MSSQL15.B\CPE"),
                instance("SQL Server (C)", r"MSSQL.1\MSSQLServer"),
            ],
            id="siblings of different versions",
        ),
        pytest.param(
            [resource("App", "G", needs=[rf"{ACME}\X"]), resource("Name", "G", ACME)],
            id="declared key covered in the group",
        ),
    ],
)
def test_no_false_warning(resources, tmp_path):
    """Healthy and incomplete designs get no warning, with or without pseudonyms."""
    design = tmp_path / "design.json"
    design.write_text(dump_cluster(cluster(*resources)), encoding="utf-8")

    assert advice_ids(review_json(design)) == []
    assert advice_ids(review_json(design, "--stand-ins", tmp_path / "names.json")) == []


def test_no_warning_if_resources_may_be_missing():
    """An unlisted resource could hold the checkpoint."""
    assert warnings(cluster(instance("SQL Server (B)"), not_known=("resources",))) == {}


def test_a_partial_list_in_another_group_hides_nothing():
    """Completeness is judged per group."""
    design = cluster(instance("SQL Server"), resource("Other", "G", not_known=PARTIAL))

    assert warnings(design) == {
        "missing-checkpoint": [rf"SQL Server: {SQL}\MSSQL<version>.MSSQLSERVER\MSSQLServer"]
    }


@pytest.mark.parametrize("version", ["13", "15"])
def test_key_checkpointed_only_by_a_sibling_is_reported(version):
    """Replication is compared within a version and across versions."""
    design = cluster(A, instance("SQL Server (B)", rf"MSSQL{version}.B\MSSQLServer"))

    assert warnings(design) == {
        "sibling-key-missing": [rf"SQL Server (B): {SQL}\MSSQL{version}.B\Replication"]
    }


def test_only_the_old_version_has_its_settings_checkpointed():
    """The newest version's settings are the ones that count."""
    design = cluster(instance("SQL Server (B)", r"MSSQL11.B\MSSQLServer", r"MSSQL15.B\CPE"))

    assert set(warnings(design)) == {"missing-checkpoint", "mixed-versions"}


def test_one_key_gets_one_warning():
    """The released `uncovered-key` advice is not repeated under a new ID."""
    assert set(warnings(cluster(instance("SQL Server (B)", r"MSSQL15.B\Cluster")))) == {
        "uncovered-key"
    }


def test_declared_key_needs_a_covering_checkpoint():
    """A checkpoint of a subkey does not cover the declared key."""
    app = resource("App", "G", rf"{ACME}\A\Part", needs=[rf"HKLM\{ACME}\A", rf"{ACME}\B"])

    assert warnings(cluster(app, resource("Other", "H", rf"{ACME}\B"))) == {
        "missing-checkpoint": [rf"App: {ACME}\A"],
        "checkpoint-in-other-group": [rf"Other: {ACME}\B"],
    }


def test_declared_key_must_be_covered_in_its_view():
    """A native checkpoint does not cover the 32-bit key of the same name."""
    app = Resource(
        "App",
        "G",
        registry_checkpoints=(RegistryCheckpoint(ACME),),
        required_keys=(RegistryCheckpoint(ACME, "32"),),
    )

    assert warnings(cluster(app)) == {"missing-checkpoint": [r"App: SOFTWARE\Wow6432Node\Acme"]}


def test_declared_keys_survive_export(tmp_path):
    """With pseudonyms, the declared key is replaced too."""
    design, plain, hidden = (
        tmp_path / name for name in ("design.json", "plain.json", "hidden.json")
    )
    design.write_text(dump_cluster(cluster(resource("App", "G", needs=[ACME]))), encoding="utf-8")
    run("export", design, "--to", "cluster", "--output", plain)
    run("export", design, "--to", "cluster", "--output", hidden, "--stand-ins", tmp_path / "names")

    assert load_cluster(plain).resources[0].required_keys == (RegistryCheckpoint(ACME),)
    assert load_cluster(hidden).resources[0].required_keys == (
        RegistryCheckpoint(r"SOFTWARE\Key1"),
    )


def test_an_invalid_declared_key_is_refused():
    """Declared keys are validated like checkpoints."""
    with pytest.raises(UnusableInput, match="leading backslash"):
        clusckpt.review(cluster(resource("App", "G", needs=[rf"\{ACME}"])))


def test_declared_keys_merge_with_an_export(tmp_path):
    """A small design adds required keys to a resource of the collector's export."""
    design = tmp_path / "required.json"
    agent = resource("SQL Server Agent (A)", "SQL Server (A)", needs=[ACME])
    design.write_text(dump_cluster(cluster(agent, nodes=("NODE1", "NODE2"))), encoding="utf-8")
    review = clusckpt.review(cases.HEALTHY, design)

    assert review.unreadable == ()
    assert [advice.places for advice in review.advice] == [(f"SQL Server Agent (A): {ACME}",)]
