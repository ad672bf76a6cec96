"""Draw the states of the nodes and members of a cluster, and give them to the mock."""

from dataclasses import dataclass, field

from clusckpt.reporting.powershell import literal
from tests.support.powershell.repairs import PRELUDE
from tests.support.powershell.runspaces import run_in_runspace
from tests.support.powershell.stale_clusters import NODES


@dataclass
class Conditions:
    """The nodes that are not up, the members that keep failing, and those stopped on purpose."""

    nodes: dict[str, str] = field(default_factory=dict)
    failed: set[str] = field(default_factory=set)
    stopped: set[str] = field(default_factory=set)

    def online(self, layout):
        """Return the members that run."""
        return {
            name
            for name, member in layout.members.items()
            if layout.can_start(name, layout.nodes[member.group], self.failed | self.stopped)
        }

    def setup(self):
        """Return the PowerShell that takes a healthy mock cluster to these states."""
        lines = [f"Set-StandInOffline (Get-Mocked {literal(n)})" for n in sorted(self.stopped)]
        lines += [f"Set-StandInBroken (Get-Mocked {literal(n)})" for n in sorted(self.failed)]
        lines += [f"(Get-ClusterNode {n}).State = '{state}'" for n, state in self.nodes.items()]
        return "\n".join(lines)


def drawn_conditions(random, layout):
    """Return untidy states. A node that is down owns no group."""
    conditions = Conditions()
    for node in random.sample(NODES, random.choice([0, 0, 1, 1, 2, 3])):
        states = ["Paused"] if node in layout.nodes.values() else ["Paused", "Down"]
        conditions.nodes[node] = random.choice(states)
    names = [*layout.members]
    if random.random() < 0.3:
        group = random.choice([*layout.nodes])
        conditions.stopped = {name for name in names if layout.members[name].group == group}
    if random.random() < 0.3:
        conditions.stopped.add(random.choice(names))
    conditions.failed = {*random.sample(names, random.choice([0, 0, 1, 2]))} - conditions.stopped
    return conditions


def run_under(conditions, layout, script, *steps):
    """Run some steps, in which `$repair` is the script.

    The operator agrees to everything, but starts what was offline only if `$Consent` is "yes".
    """
    return run_in_runspace(
        "\n".join((PRELUDE, _OPERATOR, conditions.setup(), *steps)),
        layout.cluster(),
        layout.registry(),
        online=sorted(Conditions().online(layout)),
        arguments={"Script": script},
    )


_OPERATOR = """
function Get-Mocked([string] $Name) { Get-StandInOnly $global:StandIn.Resources $Name }
$Consent = 'no'
function Read-Host([string] $Prompt) {
    $global:StandIn.Asked += $Prompt
    Invoke-StandInHook 'Read-Host'
    if ($Prompt -match 'Bring it online') { $Consent } else { 'yes' }
}
"""
