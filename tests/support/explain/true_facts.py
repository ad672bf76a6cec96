"""The true facts of a simulated incident, as options and as the files that Windows writes."""

from functools import cache

from tests.support.explain.simulator import GOOD, GROUPS

DATE = "3/4/2026"
"""Its day and month are ambiguous."""

NO_OWNERS = "no-owners.txt"
"""The output that most people paste: `cluster.txt` without possible owners and dependencies."""

_RESTORE = (
    "The registry checkpoint for cluster resource '{}' could not be restored to registry key "
    "HKEY_LOCAL_MACHINE\\{}. The resource may not function correctly."
)
_CONTAINER = (
    "Encrypted settings for cluster resource 'App' could not be successfully applied to the "
    "container name 'b5a5' on this node."
)


def _event(number, message):
    return (
        f"\nTimeCreated  : {DATE} 2:10:00 AM\nProviderName : Microsoft-Windows-FailoverClustering\n"
        f"Id           : {number}\nMessage      : {message}\n"
    )


def _failed_save(key, status):
    prefix = "00000a10.00000c24::2026/03/04-09:30:00.100 INFO"
    return (
        f"{prefix} [CP] CppRegNotifyThread checkpointing key {key} to id 1 due to timer\n"
        f"{prefix} [Qfs] QfsRegSaveKey C:\\Temp\\CLS12.tmp, status {status}\n"
    )


UNRELATED = {
    "other-resource.txt": _event(1024, _RESTORE.format("Twin", r"SOFTWARE\Vault")),
    "other-key.txt": _event(1024, _RESTORE.format("Net", r"SOFTWARE\Names")),
    "container.txt": _event(1121, _CONTAINER),
    "other-key.log": _failed_save(r"SOFTWARE\Vault", 1018),
}


def _table(command, header, rows):
    titles = header.split()
    rows = [titles, ["-" * len(title) for title in titles], *rows]
    lines = ("".join(f"{cell:<20}" for cell in row) for row in rows)
    return "\n".join((f"PS C:\\> {command}\n", *lines, "\n"))


def _checkpoints(cluster):
    roots = [*cluster.roots.items(), ("Twin", r"SOFTWARE\Vault"), ("Net", r"SOFTWARE\Names")]
    entries = "".join(f"Resource : {name}\nName     : {root}\n\n" for name, root in roots)
    return f"PS C:\\> Get-ClusterCheckpoint | Format-List\n\n{entries}PS C:\\> \n"


def _cmdlet_output(cluster, *, has_owners=True):
    nodes = sorted(cluster.registry)
    states = {name: "Online" if name in cluster.online else "Offline" for name in GROUPS}
    groups = [(GROUPS[name], cluster.owner(name), states[name]) for name in ("App", "Twin")]
    resources = [(name, states[name], group, "Generic Service") for name, group in GROUPS.items()]
    owners = [(name, f"{{{', '.join(nodes)}}}") for name in GROUPS]
    needs = [(name, "([Net])" if name == "App" else "") for name in GROUPS]
    each = "Get-ClusterResource |"
    tables = (
        _table("Get-ClusterNode", "Name State Type", [(node, "Up", "Node") for node in nodes]),
        _table("Get-ClusterGroup", "Name OwnerNode State", groups),
        _table("Get-ClusterResource", "Name State OwnerGroup ResourceType", resources),
        _table(f"{each} Get-ClusterOwnerNode", "ClusterObject OwnerNodes", owners),
        _table(f"{each} Get-ClusterResourceDependency", "Resource DependencyExpression", needs),
    )
    return "".join(tables if has_owners else tables[:3]) + _checkpoints(cluster)


def _export(registry):
    lines = ["Windows Registry Editor Version 5.00", "", r"[HKEY_LOCAL_MACHINE\SOFTWARE\Acme]"]
    for (key, name), value in sorted(registry.items()):
        data = f"dword:{int(value):08x}" if value.isdigit() else f'"{value}"'
        lines += ("", f"[HKEY_LOCAL_MACHINE\\{key}]", f'"{name}"={data}')
    return "\n".join(lines) + "\n"


@cache
def true_facts(incident):
    """Map each option to its argument, and the name of each file to its text."""
    cluster = incident.play()
    cause = incident.cause
    answers = {
        "--online": not incident.is_offline,
        "--on-owner": cause != "changed elsewhere",
        "--starts": True,
        "--owner-right": cluster.registry[cluster.owner()][incident.port] == GOOD,
        "--on-list": cause != "not listed" and incident.position != "above",
        "--restore-failed": cause == "not put back",
        "--recreated": cause == "made anew",
        "--crashed": cause == "not saved yet",
        "--started-outside": cause == "started outside",
        "--alternates": False,
    }
    facts = {option: "yes" if answer else "no" for option, answer in answers.items()}
    facts |= {
        "--setting": "Port",
        "--key": f"HKLM\\{incident.key}",
        "--service": "App",
        "--should-be": GOOD,
        "--then": incident.then,
        "--changed-on": f"{incident.changed_on}.corp.example",
        "--running-on": incident.nodes[0],
        "cluster.txt": _cmdlet_output(cluster),
        "list.txt": _checkpoints(cluster),
    }
    for node, registry in sorted(cluster.registry.items()):
        facts[f"--now {node}"] = f"{node}={int(registry[incident.port]):#x}"
        facts[f"{node}.reg"] = _export(registry)
    if cause == "not put back":
        facts["event.txt"] = _event(1024, _RESTORE.format(incident.holder, incident.root))
    if cause in {"made anew", "failed save"}:
        facts["save.log"] = _failed_save(incident.root, 1018 if cause == "made anew" else 112)
    return facts | UNRELATED | {NO_OWNERS: _cmdlet_output(cluster, has_owners=False)}
