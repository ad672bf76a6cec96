"""Random runs of the model, written as traces that omit most results and falsify some."""

from itertools import count

from msgspec.structs import replace

from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.settling import canonical_text
from clusckpt_model.steps import internal_events, step
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, TraceLine

NODES = ("N1", "N2")
KEYS = ("S\\A", "S\\A", "S\\A", "S\\B", "S\\B", "S\\A\\X", "T\\C", "S", "SOFTWARE\\D")
BOX = "1\\\\K"
CODES = ("ADD_{}_CHECKPOINT", "ADD_{}_CHECKPOINT", "DELETE_{}_CHECKPOINT", "GET_{}_CHECKPOINTS")


def random_header(random):
    """Two resources with disjoint, nested or shared roots, in one group or two."""
    pick = random.choice
    group = pick(("GA", "GB"))
    first = pick((["S\\A"], ["S\\A", "S\\B"], ["S\\A", "S\\B"], ["S\\A", "S\\A\\X"]))
    second = pick((["T\\C"], ["T\\C"], ["S\\A"], ["S\\B"], []))
    resources = (
        Resource("A", "GA", registry_checkpoints=tuple(map(RegistryCheckpoint, first))),
        Resource(
            "B",
            group,
            possible_owners=pick((None, None, None, ("N1",))),
            dependencies=pick(((), ("A",))) if group == "GA" else (),
            registry_checkpoints=tuple(map(RegistryCheckpoint, second)),
            crypto_checkpoints=pick(((), (), (BOX,))),
        ),
    )
    groups = Group("GA", "N1", preferred_owners=pick(((), (), (), NODES))), Group("GB", "N1")
    tree = {key: {"v": 0} for key in KEYS if random.random() < 0.8}
    lower_case = {key.lower(): values for key, values in tree.items()}
    return Header(
        TRACE_FORMAT,
        Cluster(CLUSTER_FORMAT, NODES, groups, resources),
        registry={"N1": tree, "N2": pick((tree, lower_case, {}, {}))},
        containers={"N1": {BOX: "one"}},
    )


def _write(random, node, key, values):
    """Return one write of a burst. Some of them bring back an earlier version of the tree."""
    pick, subkey = random.choice, key + "\\X"
    if random.random() < 0.8:
        return events.RegSetValueEx(
            node, key, pick("vvvw"), pick((0, 1, next(values), next(values)))
        )
    return pick(
        [
            events.RegSetValueEx(node, subkey, "v", 0),
            events.RegCreateKeyEx(node, subkey),
            events.RegDeleteTree(node, subkey),
            events.RegDeleteValue(node, key, pick("vw")),
        ]
    )


def _sequences(owner, value):
    """Return sequences that end in an event which is rarely enabled otherwise."""
    offline, root = events.OfflineClusterResource("A"), "S\\A"
    write = events.RegSetValueEx(owner, root, "v", value)
    return [
        [offline, events.DllOffline("A")],
        [offline, events.DllTerminate("A")],
        [offline, events.DeleteClusterResource("A"), events.DropStoredCopies("A")],
        [write, events.TakeSnapshot("A", root), events.StoreSnapshot("A", root)],
        [events.NodeCrash(owner), events.NodeJoin(owner)],
        [events.MoveClusterGroup("GA", "N2"), events.FailbackClusterGroup("GA")],
        [events.MoveClusterGroup("GA"), write, events.TakeOffline("A")],
    ]


def random_events(random, state, rules, values):
    """Return the next event of a run, or a short sequence of events."""
    pick = random.choice
    node, key, name = pick((*NODES, state.groups["GA"].owner)), pick(KEYS), pick("AAB")
    if (enabled := list(internal_events(state, rules))) and random.random() < 0.25:
        return [pick(enabled)]
    if random.random() < 0.15:
        return pick(_sequences(state.groups["GA"].owner, next(values)))
    if random.random() < 0.3:
        return [_write(random, node, key, values) for _ in range(pick((1, 1, 2, 5, 6)))]
    usual = [
        events.OnlineClusterResource(name),
        events.OfflineClusterResource(name),
        events.MoveClusterGroup(f"G{name}", pick((*NODES, None))),
        events.NodeCrash(node),
        events.NodeJoin(node),
        events.CaptureDelayPasses(),
        events.ClusterResourceControl(
            name, "CLUSCTL_RESOURCE_" + pick(CODES).format("REGISTRY"), key, output_size=99
        ),
    ]
    rare = [
        events.RegCreateKeyEx(node, key),
        events.RegDeleteTree(node, key),
        events.RegDeleteValue(node, key, "v"),
        events.RegOpenKeyEx(node, key),
        events.RegCloseKey(node, key),
        events.RegSetKeySecurity(node, key, writable=False),
        events.CryptGenKey(node, BOX, pick("xy")),
        events.CryptSetProvParam(node, BOX, writable=False),
        events.ClusterResourceControl(
            name, "CLUSCTL_RESOURCE_" + pick(CODES).format("CRYPTO"), BOX
        ),
        events.ClusterResourceControl(name, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT", key),
        events.FailClusterResource(name),
        events.Died(name),
        events.Observe(),
        events.DeleteClusterResource(name),
        events.CreateClusterResource(name, pick(("GA", "GB"))),
        events.BackupClusterDatabase("p"),
        events.RestoreClusterDatabase("p", node, force=True),
        events.QuorumChange(pick(("online", "full", "lost"))),
        events.LoseStoredCopy(name, key),
        events.RecreateCheckpoints(name),
    ]
    internal = [
        events.FailoverClusterGroup(f"G{name}", node),
        events.FailbackClusterGroup(f"G{name}"),
        events.BringOnline(name),
        events.TakeOffline(name),
        events.RestoreCheckpoint(name, key),
        events.DllOnline(name),
        events.DllOffline(name),
        events.DllTerminate(name),
        events.CaptureCheckpoint(name, key),
        events.TakeSnapshot(name, key),
        events.StoreSnapshot(name, key),
        events.DropStoredCopies(name),
    ]
    return [pick(pick((usual, usual, usual, rare, rare, rare, internal)))]


def _observation(random, view, rules):
    def some(items, chance):
        return tuple(item for item in dict.fromkeys(items) if random.random() < chance)

    wanted = ObserveParams(
        states=some("AB", 0.6),
        owners=some(("GA", "GB"), 0.3),
        groups=some(["GA"], 0.1),
        checkpoints=some("AB", 0.1),
        registry={node: dict.fromkeys(some(KEYS, 0.3), ("v",)) for node in NODES},
        containers=dict.fromkeys(some(NODES, 0.1), (BOX,)),
        stored={name: {key: {key: ("v",)} for key in some(KEYS, 0.5)} for name in some("AB", 0.5)},
        backup_files=some("p", 0.2),
        logged=random.random() < 0.3,
    )
    return observation_of(view, wanted, rules.reading)


def random_trace(random, rules, length=10):
    """Return a header and lines. A false observation shows an earlier state of the run."""
    header = random_header(random)
    past, lines, values = [initial_state(header)], [], count(2)

    def run(event):
        if outcomes := sorted(step(past[-1], event, rules), key=canonical_text):
            past.append((outcome := random.choice(outcomes)).state)
            return outcome
        return None

    batch = [events.OnlineClusterResource("A")]
    while len(lines) < length:
        for event in batch:
            outcome = run(event)
            if outcome is None and random.random() < 0.9:
                continue
            for _ in range(random.choice((0, 1, 2, 6))):
                if possible := list(internal_events(past[-1], rules)):
                    run(random.choice(possible))
            line = TraceLine(len(lines) + 2, event)
            if outcome and random.random() < 0.8:
                line = replace(line, returned=5 if random.random() < 0.01 else outcome.status.name)
            if outcome and event is batch[-1] and random.random() < 0.6:
                state = random.choice(past[-6:]) if random.random() < 0.2 else past[-1]
                view = StateView(state, event, outcome.listing, outcome.logged)
                line = replace(line, observed=_observation(random, view, rules))
            lines.append(line)
        batch = random_events(random, past[-1], rules, values)
    return header, lines
