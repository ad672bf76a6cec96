"""Advice matches the cases in its sources, and not the checkpoints that vendors set up."""

import re
from importlib import resources

import pytest
from msgspec import structs

from clusckpt.design.advice import ALL_ADVICE, Advice, places_of_advice
from clusckpt.design.advice.definitions import example_design
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.keys.key_checks import key_fault
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint

SERVICES = r"SYSTEM\CurrentControlSet\Services"
SQL_SERVER = r"Software\Microsoft\Microsoft SQL Server\MSSQL15.A"
PROVIDER = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"
VMM = r"software\Microsoft\Microsoft System Center Virtual Machine Manager Server"
DTC = r"Cluster\Resources\{GUID}\MSDTCPRIVATE\MSDTC"
BOTH = ("SQL Server (A)", "SQL Server (B)")

EXAMPLES = {
    "checkpoint-in-other-group": set(),
    "cluster-database-key": set(),
    "doubtful-key": set(),
    "edited-while-offline": set(),
    "idle-alternative": set(),
    "installed-programs": set(),
    "long-path": set(),
    "machine-wide-key": {"missing-checkpoint"},  # the instances checkpoint nothing else
    "missing-checkpoint": set(),
    "mixed-versions": set(),
    "node-identity-key": set(),
    "node-key-container": set(),
    "node-specific-key": set(),
    "non-exportable-key": set(),
    "owner-not-possible": set(),
    "read-on-other-nodes": set(),
    "service-root-key": {"uncovered-key"},  # Exchange, which also needs its record of backups
    "shared-branch": set(),
    "shared-key-file": set(),
    "sibling-key-missing": set(),
    "two-names": set(),
    "uncovered-key": set(),
}
"""Every ID, which stays for ever, and what else the example of that advice has."""

SENTENCES = re.compile(r"(?:[A-Z][^.]*(?:\.\d[^.]*)*\.(?: |\Z))+")


def found(cluster: Cluster, *, whole: bool = True) -> set[str]:
    """Return the IDs of the advice that applies to a design."""
    return set(places_of_advice(cluster, whole=whole))


def test_advice_ids_are_stable() -> None:
    assert [one.id for one in ALL_ADVICE] == list(EXAMPLES)


@pytest.mark.parametrize("advice", ALL_ADVICE, ids=lambda one: one.id)
def test_each_example_triggers_its_advice(advice: Advice) -> None:
    assert found(advice.example) == {advice.id} | EXAMPLES[advice.id]


@pytest.mark.parametrize("advice", ALL_ADVICE, ids=lambda one: one.id)
def test_advice_has_title_sentences_and_source(advice: Advice) -> None:
    assert re.fullmatch(r"[A-Z].{20,75}[^.]", advice.title)
    for text in (advice.reason, advice.advice):
        assert SENTENCES.fullmatch(text)
        assert 30 < len(text) < 300
    assert advice.source


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        pytest.param(example_design(rf"{SERVICES}\MSExchangeSA"), "service-root-key", id="RC01"),
        pytest.param(
            example_design(rf"{SERVICES}\MSExchangeIS\ParametersPrivate"),
            "edited-while-offline",
            id="RC03",
        ),
        pytest.param(example_design(rf"{SERVICES}\MSExchangeSA"), "uncovered-key", id="RC05"),
        pytest.param(example_design(rf"{SQL_SERVER}\Cluster"), "uncovered-key", id="RC11"),
        pytest.param(
            example_design(r"SOFTWARE\IBM\ADSM\CurrentVersion\BackupClient\Nodes\VIRTUAL1\SERVER1"),
            "edited-while-offline",
            id="RC13",
        ),
        pytest.param(
            example_design(PROVIDER, type="SQL Server", instances=BOTH),
            "machine-wide-key",
            id="RC17",
        ),
        pytest.param(example_design(DTC), "cluster-database-key", id="RC19"),
    ],
)
def test_published_incidents_trigger_advice(cluster: Cluster, expected: str) -> None:
    assert expected in found(cluster)


def test_key_with_trailing_backslash_is_rejected() -> None:
    """The key in RC19 ends with a backslash, which key validation rejects."""
    fault = key_fault(rf"{DTC}\\"[:-1])

    assert fault is not None
    assert fault.advice == "remove the trailing or doubled backslash"


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        pytest.param(
            example_design(
                *(
                    rf"{SQL_SERVER}\{key}"
                    for key in ("MSSQLServer", "Cluster", "Replication", "Providers", "CPE")
                ),
                PROVIDER,
                type="SQL Server",
            ),
            set(),
            id="SQL Server with key management",
        ),
        pytest.param(example_design(rf"{SQL_SERVER}\SQLServerAgent"), set(), id="SQL Server Agent"),
        pytest.param(
            example_design(
                *(rf"{SERVICES}\MSExchange{part}" for part in ("SA", "DS", "IS", "MTA"))
            ),
            {"service-root-key", "edited-while-offline", "uncovered-key"},
            id="Exchange 5.5",
        ),
        pytest.param(
            example_design(
                rf"{SERVICES}\MSExchangeSA\Diagnostics",
                rf"{SERVICES}\MSExchangeSA\Parameters",
                rf"{SERVICES}\MSExchangeIS\Diagnostics",
                rf"{SERVICES}\MSExchangeIS\ParametersPrivate",
                r"SOFTWARE\Microsoft\Exchange\Backupinformation",
            ),
            {"edited-while-offline"},
            id="Exchange 5.5, corrected",
        ),
        pytest.param(example_design(r"SOFTWARE\MICROSOFT\MSMQ", type="MSMQ"), set(), id="MSMQ"),
        pytest.param(example_design(rf"{SERVICES}\CertSvc"), set(), id="AD CS"),
        pytest.param(
            example_design(
                rf"{VMM}\DRAdapter\Registration",
                rf"{VMM}\DRAdapter\ProxySettings",
                r"software\Microsoft\Hyper-V Recovery Manager",
            ),
            set(),
            id="Virtual Machine Manager",
        ),
        pytest.param(
            example_design(
                r"software\clusname",
                crypto=(
                    r"1\Microsoft Enhanced Cryptographic Provider v1.0\b5a571f2-c28b-48fa-b82f",
                    r"1\\Crypto",
                ),
                type="Network Name",
            ),
            set(),
            id="Cluster Name",
        ),
    ],
)
def test_vendor_keys_get_advice_only_for_known_problems(
    cluster: Cluster, expected: set[str]
) -> None:
    """Keys of real products get no advice unless a problem with them was published."""
    assert found(cluster) == expected


@pytest.mark.parametrize(
    ("name", "expected"),
    [("page-example", set()), ("sql-key-management", {"machine-wide-key"})],
)
def test_only_bundled_sql_server_cluster_gets_advice(name: str, expected: set[str]) -> None:
    path = resources.files("clusckpt").joinpath("data", "clusters", f"{name}.yaml")

    assert found(load_cluster(str(path))) == expected


@pytest.mark.parametrize(
    "cluster",
    [
        example_design(rf"{SERVICES}\Acme\Parameters"),
        example_design(
            r"SOFTWARE\Clusters", r"SOFTWARE\Microsoft\Acme", r"SOFTWARE\Acme\Performance"
        ),
        example_design(
            RegistryCheckpoint(r"Software\Acme", "32"), r"Software\Acme", r"Software\Classes\X"
        ),
        example_design("SOFTWARE" + r"\A name that is long" * 7),
        example_design(PROVIDER, type="Generic Service", instances=BOTH),
        example_design(rf"{SQL_SERVER}\Cluster", SQL_SERVER),
        example_design(
            rf"{SERVICES}\MSExchangeSA\Parameters", type="Microsoft Exchange System Attendant"
        ),
        example_design(
            rf"{SERVICES}\MSExchangeIS\Parameters", type="Microsoft Exchange Information Store"
        ),
        example_design(crypto=(r"1\Microsoft Strong Cryptographic Provider\Card",)),
    ],
)
def test_near_misses_get_no_advice(cluster: Cluster) -> None:
    assert found(cluster) == set()


def test_machine_wide_key_advice_needs_a_common_node() -> None:
    together = example_design(PROVIDER, type="SQL Server", instances=BOTH)
    apart = cluster_with_owners(together, ("N1",), ("N2",))
    unknown = cluster_with_owners(together, None, ("N2",))

    assert [found(one) - {"missing-checkpoint"} for one in (together, apart, unknown)] == [
        {"machine-wide-key"},
        {"owner-not-possible"},  # both groups of the example are on N1
        {"machine-wide-key", "owner-not-possible"},
    ]


def cluster_with_owners(cluster: Cluster, *owners: tuple[str, ...] | None) -> Cluster:
    """The same cluster with other possible owners of its resources."""
    changed = tuple(
        structs.replace(one, possible_owners=nodes)
        for one, nodes in zip(cluster.resources, owners, strict=True)
    )
    return structs.replace(cluster, resources=changed)


def test_machine_wide_key_advice_needs_no_conflict() -> None:
    """No conflict is needed: another instance that only reads the key is enough."""
    both = example_design(PROVIDER, type="SQL Server", instances=BOTH)
    first, second = both.resources
    reader = structs.replace(second, registry_checkpoints=())

    assert found(structs.replace(both, resources=(first, reader))) == {
        "machine-wide-key",
        "missing-checkpoint",
    }


def test_partial_design_gets_no_missing_checkpoint_advice() -> None:
    """A missing checkpoint is reported only if the whole design could be read."""
    cluster = example_design(rf"{SQL_SERVER}\Cluster", "Software")

    assert found(example_design(rf"{SQL_SERVER}\Cluster")) == {"uncovered-key"}
    assert found(example_design(rf"{SQL_SERVER}\Cluster"), whole=False) == set()
    assert found(cluster) == {"shared-branch"}


def test_advice_location_has_resource_key_and_view() -> None:
    """A location names the resource, the existing or required key, and its view."""
    advised = {one.id: one for one in ALL_ADVICE}
    shown = {
        name: [str(place) for place in places_of_advice(advised[name].example)[name]]
        for name in ("two-names", "uncovered-key", "non-exportable-key")
    }

    assert shown == {
        "two-names": [
            r"Service: Software\Acme (32-bit view)",
            r"Service: Software\Wow6432Node\Acme",
        ],
        "uncovered-key": [
            r"Service: Software\Microsoft\Microsoft SQL Server\MSSQL10.I03\MSSQLServer"
        ],
        "non-exportable-key": [r"Service: 1\Acme Hardware Cryptographic Provider\Service"],
    }


@pytest.mark.parametrize(
    ("key", "expected"),
    [
        (rf"{SERVICES}\Tcpip\Parameters\Interfaces", {"node-identity-key"}),
        (r"SYSTEM\ControlSet001\Services\Tcpip6\Parameters", {"node-identity-key"}),
        (rf"{SERVICES}\Netlogon\Parameters", {"node-identity-key"}),
        (r"SYSTEM\CurrentControlSet\Control\ComputerName", {"node-identity-key"}),
        (r"SYSTEM\CurrentControlSet\Control\Lsa\MSV1_0", {"node-identity-key"}),
        (r"SYSTEM\CurrentControlSet\Control\SecurityProviders", {"node-identity-key"}),
        (r"SYSTEM\CurrentControlSet\Control\SecurityProviders\SCHANNEL", {"node-identity-key"}),
        (r"SOFTWARE\Microsoft\MSMQ\Parameters\MachineCache", {"node-identity-key"}),
        (r"SOFTWARE\Microsoft\MSMQ\Clustered QMs\MSMQ$Orders\Parameters", set()),
        (rf"{SERVICES}\TcpipProxy\Parameters", set()),
        (rf"{SERVICES}\Tcpip", {"service-root-key"}),
        (rf"{SERVICES}\Tcpip\Performance", {"node-specific-key"}),
        (r"SYSTEM\CurrentControlSet\Control", {"shared-branch"}),
    ],
)
def test_identity_of_a_node_gets_exactly_one_warning(key: str, expected: set[str]) -> None:
    assert found(example_design(key)) == expected
