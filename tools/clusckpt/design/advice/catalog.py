"""The catalog of advice. To add an entry, define it here and list it in `ALL_ADVICE`."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import Final

from clusckpt.design.advice import coverage, mistakes, providers
from clusckpt.design.advice.definitions import Advice, Place, example_design
from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.repairs.new_names import INSTANCES, KEY_PROVIDERS
from clusckpt.files.keys.well_known_keys import NODE_CONTAINERS
from clusckpt_model.names import SEPARATOR, fold
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint

# A checkpoint is inside HKLM\Cluster, as in a published set-up script (incident RC19).
CLUSTER_DATABASE_KEY = Advice(
    id="cluster-database-key",
    title="The key is inside the cluster database",
    reason=(
        "The cluster service replicates this key to every node. A restore bypasses replication "
        "and writes an old copy into one node's database, which can corrupt it."
    ),
    advice="Remove the checkpoint. The key reaches every node without it.",
    source='MsCS "Cluster Database"; SQL FineBuild script (the line is disabled)',
    example=example_design(
        r"Cluster\Resources\{3D0208AE-E09D-56B8-83E6-E4FB7DC93CD0}\MSDTCPRIVATE\MSDTC",
        type="Distributed Transaction Coordinator",
    ),
    roots=r"CLUSTER(?:\\.*)?",
)


# A tool stops the service, edits its key and starts it again (incidents RC03 and RC13).
def _on_generic_services(_cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    """Keep Generic Service resources; later Exchange has its own types and no such tool."""
    return [place for place in places if fold(place.resource.type) == "GENERIC SERVICE"]


EDITED_WHILE_OFFLINE = Advice(
    id="edited-while-offline",
    title="A tool for this application edits the key while the resource is offline",
    reason=(
        "If a tool stops the service, edits the key and starts the service, the restore "
        "overwrites its edits. Exchange's Performance Optimizer lost database paths this way, and "
        "Tivoli Storage Manager lost a password."
    ),
    advice=(
        "Take the resource offline on its node and remove the checkpoint, run the tool, add the "
        "checkpoint again, and bring the resource online."
    ),
    source="KB278464; KB188674; KB912397; Tivoli Storage Manager field report",
    example=example_design(r"SYSTEM\CurrentControlSet\Services\MSExchangeIS\ParametersPrivate"),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\MSEXCHANGE(?:DS|IS|MTA)(?:\\PARAMETERS.*)?|"
        r"SOFTWARE\\IBM\\ADSM\\CURRENTVERSION\\BACKUPCLIENT\\NODES(?:\\.*)?"
    ),
    among=_on_generic_services,
    level="note",
)


# The root lists installed programs, which are specific to each node.
INSTALLED_PROGRAMS = Advice(
    id="installed-programs",
    title="The key lists the programs that are installed on a node",
    reason=(
        "Programs are installed and removed separately on each node. When the resource comes "
        "online, the restore brings back the stored list, so a node can list an old version or a "
        "program that it does not have."
    ),
    advice=(
        "Remove the checkpoint. Before you uninstall a program whose settings are checkpointed, "
        "take its resource offline and remove those checkpoints too, or its keys will be restored."
    ),
    source=(
        'Azure Site Recovery "Cleanup script on a VMM server" (removes checkpoints before it '
        'deletes their keys); Windows Installer "Uninstall Registry Key"; Windows Admin Center '
        "configuration script (names the Uninstall key, but reports no failure)"
    ),
    example=example_design(r"SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall\Acme"),
    roots=(
        r"SOFTWARE\\(?:WOW6432NODE\\)?MICROSOFT\\WINDOWS\\CURRENTVERSION\\"
        r"(?:INSTALLER|UNINSTALL)(?:\\.*)?"
    ),
)


# The key path is too long for the first cluster administration tool (KB188652).
def _on_old_systems(cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    """Keep the places only on x86, because no 64-bit Windows is that old."""
    return places if cluster.platform == "x86" else ()


LONG_PATH = Advice(
    id="long-path",
    title="The key path is longer than 128 characters",
    reason=(
        "On Windows NT 4.0 before Service Pack 4, the cluster administration tool fails on a path "
        "of this length."
    ),
    advice="Install Service Pack 4 or later on the nodes, or checkpoint a key with a shorter path.",
    source="KB188652",
    example=example_design("SOFTWARE" + r"\A name that is long" * 7, platform="x86"),
    roots=r"[^\\].{128,}",
    among=_on_old_systems,
    level="note",
)


# A SQL Server instance checkpoints a key that all instances on a node share (incident RC17). If
# several instances do, that is also a conflict, but one is enough to overwrite what the others
# read.
_SQL_SERVER_TYPE = fold("SQL Server")
"""The resource type of a SQL Server instance."""


def _sharing_node_with_instance(cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    """Keep the places whose resource can run on a node that can host several instances."""
    every_node = frozenset(map(fold, cluster.nodes))
    nodes = {
        group: every_node if hosts.at_most is None else hosts.at_most
        for group, hosts in hosts_of_groups(cluster).items()
    }
    instances = Counter(
        node
        for resource in cluster.resources
        if fold(resource.type) == _SQL_SERVER_TYPE
        for node in nodes[fold(resource.group)]
    )
    return [
        place
        for place in places
        if any(instances[node] > 1 for node in nodes[fold(place.resource.group)])
    ]


MACHINE_WIDE_KEY = Advice(
    id="machine-wide-key",
    title="An instance checkpoints a key that all instances on a node share",
    reason=(
        "An instance that comes online replaces this key for every other instance on the node, "
        "even those that do not checkpoint it. With a single instance this is harmless, and "
        "Microsoft's key management guide requires this checkpoint."
    ),
    advice=(
        "Keep the contents the same for all instances, or use possible owners to keep the "
        "instances on different nodes."
    ),
    source=f'{KEY_PROVIDERS.source} (for one instance); MsCS "Checkpointing"',
    example=example_design(
        KEY_PROVIDERS.key,
        type="SQL Server",
        instances=("SQL Server (A)", "SQL Server (B)"),
    ),
    roots=rf"{re.escape(fold(KEY_PROVIDERS.key))}(?:\\.*)?|{re.escape(fold(INSTANCES.key))}",
    among=_sharing_node_with_instance,
)


# The root is at, above or below a node's identity or security settings. Higher roots, such as
# Services\Tcpip and Control, have other warnings. MSMQ itself checkpoints its root.
NODE_IDENTITY_KEY = Advice(
    id="node-identity-key",
    title="The key holds a node's own identity or security settings",
    reason=(
        "A restore replaces the whole key with that of another node. Two nodes can then have the "
        "same name, addresses or message queue identifier, or a node can lose its own security "
        "settings."
    ),
    advice=(
        "Remove the checkpoint, and check the key on every node that has hosted the resource. Set "
        "the values that the application needs on each node."
    ),
    source='MsCS "Checkpointing" (inferred from its rules, without a published case)',
    example=example_design(r"SYSTEM\CurrentControlSet\Services\Tcpip\Parameters"),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\(?:SERVICES\\(?:TCPIP6?|NETLOGON)\\.*|"
        r"CONTROL\\(?:SECURITYPROVIDERS|(?:COMPUTERNAME|LSA|SECURITYPROVIDERS\\SCHANNEL)(?:\\.*)?))|"
        r"SOFTWARE\\(?:WOW6432NODE\\)?MICROSOFT\\MSMQ\\PARAMETERS(?:\\.*)?"
    ),
)


# The root holds performance counter numbers, which are valid on one node only. They are in a
# service's Performance subkey.
NODE_SPECIFIC_KEY = Advice(
    id="node-specific-key",
    title="The key holds performance counter numbers, which differ from node to node",
    reason=(
        "Each node assigns its own performance counter numbers when a program is installed. With "
        "another node's numbers, monitoring shows the wrong counters or none."
    ),
    advice="Do not checkpoint this key. Checkpoint the keys that hold the settings, such as "
    "Parameters.",
    source=(
        'KB237541; Performance Counters "Adding Counter Names and Descriptions to the Registry"'
    ),
    example=example_design(r"SYSTEM\CurrentControlSet\Services\MSExchangeIS\Performance"),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\[^\\]++\\PERFORMANCE|"
        r"SOFTWARE\\MICROSOFT\\WINDOWS NT\\CURRENTVERSION\\PERFLIB(?:\\.*)?"
    ),
)


# A key container is in a provider that may not export its keys.
NON_EXPORTABLE_KEY = Advice(
    id="non-exportable-key",
    title="The key container's provider might not export its keys",
    reason=(
        "If the provider cannot export keys, as with smart cards, adding the checkpoint fails "
        "with NTE_BAD_KEY and the key stays on one node. If it can, but does not support the key "
        "lengths configured for the cluster, the resource does not come online."
    ),
    advice=(
        "Create the key as an exportable machine key, configure the provider's key lengths for "
        "the cluster, and test a move to every node."
    ),
    source='MsCS "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT"; KB311799',
    example=example_design(crypto=(r"1\Acme Hardware Cryptographic Provider\Service",)),
    # A checkpoint needs a provider of CryptoAPI, whose types begin at 1. The others here are CNG's.
    roots=(
        r"\\0\\.*|\\[0-9]+\\(?!MICROSOFT (?!BASE SMART CARD|PLATFORM CRYPTO|[^\\]*KEY STORAGE))"
        r"[^\\]+\\.*"
    ),
    level="note",
)


# A key container belongs to the node.
NODE_KEY_CONTAINER = Advice(
    id="node-key-container",
    title="The key container belongs to each node's own IIS",
    reason=(
        "IIS encrypts its configuration with this container. A restore replaces the node's keys "
        "with those of another, and the node may then be unable to read its own configuration."
    ),
    advice=(
        "Export the container on every node before the next move. Keep the checkpoint only if all "
        "nodes are meant to share these keys."
    ),
    source="MachineKeys on IIS 7.x",
    example=example_design(crypto=(r"1\\iisWasKey",)),
    roots=rf"\\[0-9]+\\[^\\]*+\\(?:{'|'.join(sorted(NODE_CONTAINERS))})",
    level="note",
)


# A key is also read on nodes that never hosted the resource, where it is missing or old.
READ_ON_OTHER_NODES = Advice(
    id="read-on-other-nodes",
    title="The key may be read on a node that never hosted the resource",
    reason=(
        "A checkpointed key reaches a node only when the resource comes online there. A script or "
        "setup program that reads the key on another node finds old settings or none."
    ),
    advice="Run such programs on the node that owns the resource.",
    source=(
        "Windows Admin Center installer script (checkpoints this key, but reports no failure); "
        "sqldbadiaries.com, 25 October 2010"
    ),
    example=example_design(r"SOFTWARE\Microsoft\ServerManagementGateway"),
    roots=r"SOFTWARE\\MICROSOFT\\SERVERMANAGEMENTGATEWAY(?:\\.*)?",
    level="note",
)


# The root key of a service is checkpointed, and with it how the service starts (KB290651).
SERVICE_ROOT_KEY = Advice(
    id="service-root-key",
    title="The root key of a service is checkpointed",
    reason=(
        "The key also holds the service's start type and program path. If the service is disabled "
        "while the resource is online, that setting is restored on every later start, and the "
        "resource fails."
    ),
    advice=(
        "Checkpoint the subkeys that hold the settings, such as Parameters, unless the vendor "
        "requires the entire key, as Microsoft does for a clustered certification authority "
        "(CertSvc)."
    ),
    source="KB290651; Microsoft directory services blog (AskDS), clustered certification authority",
    example=example_design(r"SYSTEM\CurrentControlSet\Services\MSExchangeSA"),
    roots=r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\(?!CERTSVC\Z)[^\\]++",
)


# A root is a branch that all programs use, so that other processes have keys open below it.
SHARED_BRANCH = Advice(
    id="shared-branch",
    title="The root is a registry branch that all programs use",
    reason=(
        "A key cannot be restored while any process has one of its subkeys open. The cluster then "
        "logs event 1024, and the resource runs with the node's local settings. That this happens "
        "to a shared branch is inferred."
    ),
    advice="Checkpoint only keys that belong to the resource's application.",
    source=(
        "RegRestoreKey page (sdk-api, winreg); KB310327, KB316772 (both about an application's "
        "own keys)"
    ),
    example=example_design(r"SOFTWARE\Microsoft"),
    roots=(
        r"SOFTWARE(?:\\WOW6432NODE)?"
        r"(?:\\CLASSES|\\MICROSOFT(?:\\WINDOWS(?: NT)?(?:\\CURRENTVERSION)?)?)?|"
        r"SYSTEM(?:\\CURRENTCONTROLSET(?:\\(?:CONTROL|ENUM|SERVICES))?)?"
    ),
)


# A resource checkpoints one key under two names: `Software\X` of the 32-bit view is the other.
def _duplicates(_cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    """Keep the places that have the same resource and canonical root as another place."""
    counts = Counter((place.resource.name, place.root) for place in places)
    return [place for place in places if counts[place.resource.name, place.root] > 1]


TWO_NAMES = Advice(
    id="two-names",
    title="A resource checkpoints one key under two names",
    reason=(
        "A key in the 32-bit view also appears under Software\\Wow6432Node. Each checkpoint has "
        "its own stored copy, and the restore order is undocumented, so an older copy can replace "
        "a newer one."
    ),
    advice="Remove one of the two checkpoints.",
    source=(
        "[MS-RRP] 3.1.1.4; [MS-CMRP] 3.1.1.1.1.1; "
        'MsCS "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"'
    ),
    example=example_design(
        RegistryCheckpoint(r"Software\Acme", view="32"), r"Software\Wow6432Node\Acme"
    ),
    roots=r"SOFTWARE\\WOW6432NODE\\.*",
    among=_duplicates,
)


# An application needs a key that no checkpoint covers (incidents RC05 and RC11). The required keys
# of Exchange 5.5 and SQL Server are published, so a design need not declare them. Each application
# is recognised by a checkpoint that it always has.
_BACKUP_RECORD = r"SOFTWARE\Microsoft\Exchange\Backupinformation"


def _required_key(checkpoint: Place) -> str:
    """Return another key that an application with this checkpoint needs, or an empty string."""
    if checkpoint.root.startswith("SYSTEM"):
        return _BACKUP_RECORD if fold(checkpoint.resource.type) == "GENERIC SERVICE" else ""
    if checkpoint.root.endswith(r"\CLUSTER"):
        return checkpoint.checkpoint[: -len("Cluster")] + "MSSQLServer"
    return ""


def _uncovered(_cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    """Return a place for each required key that no root covers."""
    roots = {place.root for place in places}
    missing: dict[tuple[str, str], Place] = {}
    for place in places:
        root = fold(needed := _required_key(place))
        if needed and roots.isdisjoint(_at_or_above(root)):
            entry = RegistryCheckpoint(needed)
            missing.setdefault((place.resource.name, root), Place(place.resource, entry, root))
    return missing.values()


def _at_or_above(root: str) -> Iterable[str]:
    return accumulate(root.split(SEPARATOR), lambda above, key: f"{above}{SEPARATOR}{key}")


UNCOVERED_KEY = Advice(
    id="uncovered-key",
    title="The application needs this key, and no checkpoint covers it",
    reason=(
        "A key without a checkpoint stays on the node that wrote it. In published incidents, SQL "
        "Server's login mode changed after a failover, and an incremental Exchange backup did not "
        "find the record of the full backup."
    ),
    advice=(
        "Add a checkpoint for the key while the resource is on the node with the correct "
        "contents. An earlier checkpoint may have been removed to change settings and never added "
        "again."
    ),
    source="KB245211; KB912397; field report, CSS SQL Server engineers",
    example=example_design(
        r"Software\Microsoft\Microsoft SQL Server\MSSQL10.I03\Cluster",
        r"Software\Microsoft\Microsoft SQL Server\MSSQL10.I03\Replication",
        type="SQL Server",
    ),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\MSEXCHANGESA(?:\\.*)?|"
        r"SOFTWARE(?:\\MICROSOFT(?:\\EXCHANGE(?:\\BACKUPINFORMATION)?|"
        r"\\MICROSOFT SQL SERVER(?:\\MSSQL[^\\]*+(?:\\(?:CLUSTER|MSSQLSERVER))?)?)?)?"
    ),
    among=_uncovered,
    on_absence=True,
)


# All advice, sorted by ID.
ALL_ADVICE: Final = (
    coverage.CHECKPOINT_IN_OTHER_GROUP,
    CLUSTER_DATABASE_KEY,
    mistakes.DOUBTFUL_KEY,
    EDITED_WHILE_OFFLINE,
    mistakes.IDLE_ALTERNATIVE,
    INSTALLED_PROGRAMS,
    LONG_PATH,
    MACHINE_WIDE_KEY,
    coverage.MISSING_CHECKPOINT,
    coverage.MIXED_VERSIONS,
    NODE_IDENTITY_KEY,
    NODE_KEY_CONTAINER,
    NODE_SPECIFIC_KEY,
    NON_EXPORTABLE_KEY,
    mistakes.OWNER_NOT_POSSIBLE,
    READ_ON_OTHER_NODES,
    SERVICE_ROOT_KEY,
    SHARED_BRANCH,
    providers.SHARED_KEY_FILE,
    coverage.SIBLING_KEY_MISSING,
    TWO_NAMES,
    UNCOVERED_KEY,
)
