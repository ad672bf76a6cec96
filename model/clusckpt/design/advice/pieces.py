"""All advice there is; a new piece stands here, and in `EVERY_ADVICE`."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import Final

from clusckpt.core.names import SEPARATOR, fold
from clusckpt.design.advice import coverage
from clusckpt.design.advice.kind import Advice, Place, design
from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.repairs.new_names import INSTANCES, KEY_PROVIDERS
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint

# A checkpoint is inside HKLM\Cluster, as in a published set-up script (incident RC19).
CLUSTER_DATABASE_KEY = Advice(
    id="cluster-database-key",
    title="The key is inside the cluster database",
    reason=(
        "The cluster service keeps this key the same on every node by itself. A restore would "
        "bypass that and write an old copy into the database of one node, which can corrupt it."
    ),
    advice="Remove the checkpoint: what is in this key reaches every node without one.",
    source='MsCS "Cluster Database"; SQL FineBuild script (the line is disabled)',
    example=design(
        r"Cluster\Resources\{3D0208AE-E09D-56B8-83E6-E4FB7DC93CD0}\MSDTCPRIVATE\MSDTC",
        type="Distributed Transaction Coordinator",
    ),
    roots=r"CLUSTER(?:\\.*)?",
)


# A tool stops the service, edits its key and starts it again (incidents RC03 and RC13).
def _on_generic_services(_cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    """Later versions of Exchange have resource types of their own, and no such tool."""
    return [one for one in found if fold(one.resource.type) == "GENERIC SERVICE"]


EDITED_WHILE_OFFLINE = Advice(
    id="edited-while-offline",
    title="A tool for this application edits the key while the resource is offline",
    reason=(
        "If a tool stops the service, edits the key and starts the service, the stored copy is "
        "restored over its edits. Exchange's Performance Optimizer lost database paths in this "
        "way, and Tivoli Storage Manager a password."
    ),
    advice=(
        "Take the resource offline on its node and remove the checkpoint, run the tool, add the "
        "checkpoint again, and bring the resource online."
    ),
    source=(
        "KB278464; KB188674; KB912397; field report, Tivoli Storage Manager on a server cluster"
    ),
    example=design(r"SYSTEM\CurrentControlSet\Services\MSExchangeIS\ParametersPrivate"),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\MSEXCHANGE(?:DS|IS|MTA)(?:\\PARAMETERS.*)?|"
        r"SOFTWARE\\IBM\\ADSM\\CURRENTVERSION\\BACKUPCLIENT\\NODES(?:\\.*)?"
    ),
    among=_on_generic_services,
    level="note",
)


# A root holds which programs are installed, which is a matter of each node.
INSTALLED_PROGRAMS = Advice(
    id="installed-programs",
    title="The key says which programs are installed on a node",
    reason=(
        "Programs are installed and removed on each node by itself. The next online puts the "
        "stored state back: a node then lists a program that it does not have, or an old version."
    ),
    advice=(
        "Remove the checkpoint. Before you remove a program whose settings are checkpointed, take "
        "its resource offline and remove those checkpoints, or its keys come back as well."
    ),
    source=(
        "Azure Site Recovery, clean-up script on a VMM server; "
        'Windows Installer "Uninstall Registry Key"; '
        "field report, Windows Admin Center with high availability"
    ),
    example=design(r"SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall\Acme"),
    roots=(
        r"SOFTWARE\\(?:WOW6432NODE\\)?MICROSOFT\\WINDOWS\\CURRENTVERSION\\"
        r"(?:INSTALLER|UNINSTALL)(?:\\.*)?"
    ),
)


# The path of a key is longer than the first cluster administration tool could take (KB188652).
def _on_old_systems(cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    """No 64-bit Windows is as old as that."""
    return found if cluster.platform == "x86" else ()


LONG_PATH = Advice(
    id="long-path",
    title="The path of the key is longer than 128 characters",
    reason=(
        "If the nodes run Windows NT 4.0 without Service Pack 4, the cluster administration tool "
        "fails with such a path."
    ),
    advice="Install Service Pack 4 or later there, or checkpoint a key with a shorter path.",
    source="KB188652",
    example=design("SOFTWARE" + r"\A name that is long" * 7, platform="x86"),
    roots=r"[^\\].{128,}",
    among=_on_old_systems,
    level="note",
)


# An instance of SQL Server checkpoints a key that all instances on a node share (incident RC17).
# Where several instances checkpoint it, that is a conflict as well. But one that does is enough to
# replace what the others read.
_INSTANCE = fold("SQL Server")
"""The resource type of an instance."""


def _beside_another_instance(cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    """Choose the places on resources that can be on one node with another instance."""
    every_node = frozenset(map(fold, cluster.nodes))
    nodes = {
        group: every_node if hosts.at_most is None else hosts.at_most
        for group, hosts in hosts_of_groups(cluster).items()
    }
    instances = Counter(
        node
        for resource in cluster.resources
        if fold(resource.type) == _INSTANCE
        for node in nodes[fold(resource.group)]
    )
    return [
        place
        for place in found
        if any(instances[node] > 1 for node in nodes[fold(place.resource.group)])
    ]


MACHINE_WIDE_KEY = Advice(
    id="machine-wide-key",
    title="An instance checkpoints a key that all instances on a node share",
    reason=(
        "An instance that comes online replaces this key for every other instance on the node, "
        "whether or not that one checkpoints it. With a single instance that is harmless, and "
        "Microsoft's guide to key management asks for this checkpoint."
    ),
    advice=(
        "Keep the contents the same for all instances, or keep the instances on different nodes by "
        "their possible owners."
    ),
    source=f'{KEY_PROVIDERS.source}; MsCS "Checkpointing"',
    example=design(
        KEY_PROVIDERS.key,
        type="SQL Server",
        instances=("SQL Server (A)", "SQL Server (B)"),
    ),
    roots=rf"{re.escape(fold(KEY_PROVIDERS.key))}(?:\\.*)?|{re.escape(fold(INSTANCES.key))}",
    among=_beside_another_instance,
)


# A root holds performance counter numbers, which mean something on one node only.
# They are in the subkey Performance of a service. Microsoft's correction for Exchange leaves it out
# (KB290651).
NODE_SPECIFIC_KEY = Advice(
    id="node-specific-key",
    title="The key holds performance counter numbers, which differ from node to node",
    reason=(
        "Each node numbers its performance counters by itself when a program is installed. With "
        "the numbers of another node, monitoring shows wrong counters or none."
    ),
    advice="Leave this key out, and checkpoint the keys with the settings, such as Parameters.",
    source=(
        'KB290651; Performance Counters "Adding Counter Names and Descriptions to the Registry"'
    ),
    example=design(r"SYSTEM\CurrentControlSet\Services\MSExchangeIS\Performance"),
    roots=(
        r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\[^\\]++\\PERFORMANCE|"
        r"SOFTWARE\\MICROSOFT\\WINDOWS NT\\CURRENTVERSION\\PERFLIB(?:\\.*)?"
    ),
)


# A key container is in a provider that may not export its keys.
NON_EXPORTABLE_KEY = Advice(
    id="non-exportable-key",
    title="The provider of the key container may not export its keys",
    reason=(
        "If it does not, as with smart cards, the checkpoint is refused with NTE_BAD_KEY and the "
        "key stays on one node. If it does, but the key lengths set for the cluster do not fit "
        "the provider, the resource does not come online."
    ),
    advice=(
        "Create the key as an exportable key of the machine, set the key lengths of the provider "
        "for the cluster, and test a move to every node."
    ),
    source='MsCS "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT"; KB311799',
    example=design(crypto=(r"1\Acme Hardware Cryptographic Provider\Service",)),
    roots=r"\\[0-9]+\\(?!MICROSOFT (?!BASE SMART CARD))[^\\]+\\.*",
    level="note",
)


# A key is also read on nodes that never hosted the resource, where it is missing or old.
READ_ON_OTHER_NODES = Advice(
    id="read-on-other-nodes",
    title="The key may be read on a node that never hosted the resource",
    reason=(
        "A checkpointed key reaches a node only when the resource comes online there. If a script "
        "or a set-up program reads it on another node, it finds old settings or none."
    ),
    advice="Run such programs on the node that owns the resource.",
    source=(
        "field report, Windows Admin Center with high availability; sqldbadiaries.com, 25 October "
        "2010"
    ),
    example=design(r"SOFTWARE\Microsoft\ServerManagementGateway"),
    roots=r"SOFTWARE\\MICROSOFT\\SERVERMANAGEMENTGATEWAY(?:\\.*)?",
    level="note",
)


# The root key of a service is checkpointed, and with it how the service starts (KB290651).
SERVICE_ROOT_KEY = Advice(
    id="service-root-key",
    title="The root key of a service is checkpointed",
    reason=(
        "The key also holds how the service starts and where its program is. If somebody disables "
        "the service while the resource is online, every later online restores that and fails."
    ),
    advice=(
        "Checkpoint the subkeys with the settings, such as Parameters, unless the vendor asks for "
        "the whole key, as Microsoft does for a clustered certification authority (CertSvc)."
    ),
    source="KB290651; Microsoft directory services blog (AskDS), clustered certification authority",
    example=design(r"SYSTEM\CurrentControlSet\Services\MSExchangeSA"),
    roots=r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\[^\\]++",
)


# A root is a branch that all programs use, so that other processes have keys open below it.
SHARED_BRANCH = Advice(
    id="shared-branch",
    title="The root is a branch of the registry that all programs use",
    reason=(
        "A key cannot be restored while any process has a key below it open, and here some always "
        "do: event 1024 is logged, and the resource runs with the settings that the node has."
    ),
    advice="Checkpoint only keys that belong to the application of the resource.",
    source="KB310327; KB316772; RegRestoreKey page (sdk-api, winreg)",
    example=design(r"SOFTWARE\Microsoft"),
    roots=(
        r"SOFTWARE(?:\\WOW6432NODE)?"
        r"(?:\\CLASSES|\\MICROSOFT(?:\\WINDOWS(?: NT)?(?:\\CURRENTVERSION)?)?)?|"
        r"SYSTEM(?:\\CURRENTCONTROLSET(?:\\(?:CONTROL|ENUM|SERVICES))?)?"
    ),
)


# A resource checkpoints one key under two names: `Software\X` of the 32-bit view is the other.
def _twins(_cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    """Choose the places that have the resource and the key of another one."""
    times = Counter((place.resource.name, place.root) for place in found)
    return [place for place in found if times[place.resource.name, place.root] > 1]


TWO_NAMES = Advice(
    id="two-names",
    title="A resource checkpoints one key under two names",
    reason=(
        r"A key of the 32-bit view is also below Software\Wow6432Node. Each checkpoint has a copy "
        "of its own, and no document says which is restored last: if one copy is older, it can "
        "replace the newer one."
    ),
    advice="Remove one of the two checkpoints.",
    source=(
        "[MS-RRP] 3.1.1.4; [MS-CMRP] 3.1.1.1.1.1; "
        'MsCS "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"'
    ),
    example=design(RegistryCheckpoint(r"Software\Acme", view="32"), r"Software\Wow6432Node\Acme"),
    roots=r"SOFTWARE\\WOW6432NODE\\.*",
    among=_twins,
)


# An application needs a key that no checkpoint covers (incidents RC05 and RC11).
# For two applications the needed keys are published, so that a design need not declare them: a
# checkpoint that Exchange 5.5, or an instance of SQL Server, always has shows that it is there.
_BACKUP_RECORD = r"SOFTWARE\Microsoft\Exchange\Backupinformation"


def _needed(checkpoint: Place) -> str:
    """The key that an application with this checkpoint needs as well; empty if there is none."""
    if checkpoint.root.startswith("SYSTEM"):
        return _BACKUP_RECORD if fold(checkpoint.resource.type) == "GENERIC SERVICE" else ""
    if checkpoint.root.endswith(r"\CLUSTER"):
        return checkpoint.checkpoint[: -len("Cluster")] + "MSSQLServer"
    return ""


def _uncovered(_cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    """Each needed key that neither is a root nor lies under one, with the resource it is for."""
    roots = {place.root for place in found}
    missing: dict[tuple[str, str], Place] = {}
    for place in found:
        root = fold(needed := _needed(place))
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
        "What no checkpoint covers stays on the node that wrote it. So the login mode of SQL "
        "Server changed with the node, and an incremental backup of Exchange did not find the "
        "record of the full one."
    ),
    advice=(
        "Add a checkpoint of the key while the resource is on the node with the right contents. "
        "Perhaps there was one, which was removed to change settings and never added again."
    ),
    source="KB245211; KB912397; field report, CSS SQL Server engineers",
    example=design(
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


# All advice there is: the `ADVICE` of every other module of this package, in order of name.
EVERY_ADVICE: Final = (
    coverage.CHECKPOINT_IN_OTHER_GROUP,
    CLUSTER_DATABASE_KEY,
    EDITED_WHILE_OFFLINE,
    INSTALLED_PROGRAMS,
    LONG_PATH,
    MACHINE_WIDE_KEY,
    coverage.MISSING_CHECKPOINT,
    coverage.MIXED_VERSIONS,
    NODE_SPECIFIC_KEY,
    NON_EXPORTABLE_KEY,
    READ_ON_OTHER_NODES,
    SERVICE_ROOT_KEY,
    SHARED_BRANCH,
    coverage.SIBLING_KEY_MISSING,
    TWO_NAMES,
    UNCOVERED_KEY,
)
