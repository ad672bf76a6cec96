"""The test cases of the quick suite. Any change to a case needs a new `SUITE` version.

Each case has its own groups, resources and keys, so that all of them share one reset and none
depends on another.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from hashlib import shake_128
from itertools import chain, product
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.alphabets import TOKENS, is_key_name, is_value_name
from clusckpt.testkit.conformance.contents import raw, sample_tree
from clusckpt.testkit.conformance.near_copies import NEAR_COPIES
from clusckpt.testkit.conformance.sandbox import BACKUP, TEST_CONTAINERS
from clusckpt.testkit.conformance.scenarios import LARGE_BUFFER
from clusckpt.testkit.conformance.swarm import MANY_ROOTS
from clusckpt.testkit.conformance.walk import STEP_BYTES
from clusckpt.testkit.conformance.walk_edits import Choices, Editor, split_edit
from clusckpt.testkit.conformance.walk_state import Tree
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource, View
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
)
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.formats.values import RegistryType, WrittenTree

SUITE: Final = "quick/4"
EARLIER_SUITES: Final = ("quick/1", "quick/2", "quick/3")
"""Suites whose runs this one resumes. It has all their cases, each with at least the same tests."""

WAIT: Final = CaptureDelayPasses()
_STORED: Final = "an observation of stored copies"


@dataclass
class Case:
    """A named program. `needs` are the calls without which it is skipped.

    Its other calls are left out if the adapter lacks them. A pass also takes one of
    `needs_one_of`, without which the bugs that it is about cannot show. It still runs, for others.

    `disruption` is the `--allow` value that enables it. Cases with the same `stage` share a reset.
    An `optional` case is skipped if the adapter cannot set it up, and one that cannot be run
    `by_hand` is skipped in a console session. `since` is the version of the suite that added it.
    """

    name: str
    needs: tuple[str, ...] = ()
    ambiguities: tuple[str, ...] = ()
    disruption: str = ""
    stage: int = 1
    optional: bool = False
    needs_one_of: tuple[str, ...] = ()
    by_hand: bool = True
    since: int = 1
    groups: list[Group] = field(default_factory=list)
    resources: list[Resource] = field(default_factory=list)
    registry: dict[str, WrittenTree] = field(default_factory=dict)
    events: list[AnyEvent] = field(default_factory=list)

    def missing_evidence(self, lines: Sequence[TraceLine]) -> str:
        """Return what a run of this case lacked to count as a pass, or "" if it counts."""
        shown = {type(line.event).__name__ for line in lines}
        if any(line.observed and line.observed.stored for line in lines):
            shown.add(_STORED)
        if missing := [call for call in self.needs if call not in shown]:
            return " and ".join(missing)
        return " or ".join(self.needs_one_of) if shown.isdisjoint(self.needs_one_of) else ""

    def keys(self, count: int) -> list[str]:
        """Return the names of some keys of this case."""
        return [f"Software\\App\\{self.name}\\K{number:02d}" for number in range(count)]

    def resource(
        self, roots: Sequence[str], node: str = "N1", provider: Resource | None = None
    ) -> tuple[str, str]:
        """Add a resource whose roots exist on a node; return its name and its group's."""
        name = f"R-{self.name}-{len(self.resources) + 1}"
        group = provider.group if provider else f"G{name[1:]}"
        if provider is None:
            self.groups.append(Group(group, node))
        self.resources.append(
            Resource(
                name,
                group,
                dependencies=(provider.name,) if provider else (),
                registry_checkpoints=tuple(map(RegistryCheckpoint, roots)),
            )
        )
        self.registry.setdefault(node, {}).update(
            {root: {"Port": f"first on {node}"} for root in roots}
        )
        return name, group

    def do(self, *calls: AnyEvent) -> None:
        """Append calls."""
        self.events += calls

    def write(
        self, node: str, keys: Iterable[str], name: str = "Port", view: View = "native"
    ) -> None:
        """Write a new value into each key."""
        for key in keys:
            self.do(events.RegSetValueEx(node, key, name, len(self.events), view))

    def probe(self, resource: str, group: str, target: str) -> None:
        """Test online capture, then move. A failure saves nothing, whereas a move does."""
        self.do(
            WAIT,
            events.FailClusterResource(resource),
            OnlineClusterResource(resource),
            MoveClusterGroup(group, target),
        )

    def code(
        self, resource: str, code: str, text: str | None = None, *, size: int = LARGE_BUFFER
    ) -> None:
        """Send a control code, with an input or else with an output buffer of `size` bytes."""
        self.do(
            events.ClusterResourceControl(
                resource, f"CLUSCTL_RESOURCE_{code}", text, output_size=None if text else size
            )
        )


CASES: Final[list[Case]] = []
"""All cases, in the order in which they run."""


def _case(case: Case) -> Callable[[Callable[[Case], None]], None]:
    def register(build: Callable[[Case], None]) -> None:
        build(case)
        CASES.append(case)

    return register


_CODE: Final = "ClusterResourceControl"
_MOVE: Final = "MoveClusterGroup"
_OFFLINE: Final = "OfflineClusterResource"
_ADD, _DELETE = "ADD_REGISTRY_CHECKPOINT", "DELETE_REGISTRY_CHECKPOINT"


# First, because a backup has files of every resource, and other cases change their checkpoints.
@_case(Case("backup-files", ("BackupClusterDatabase",), ("A35",)))
def _backup_files(case: Case) -> None:
    resource, _ = case.resource(roots := case.keys(2))
    case.do(events.BackupClusterDatabase(BACKUP))
    case.code(resource, _DELETE, roots[0])
    case.do(events.BackupClusterDatabase(BACKUP))


@_case(Case("data-follows-moves", (_MOVE,), ("A31",)))
def _data_follows_moves(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(8))
    case.do(OnlineClusterResource(resource))
    for key, values in sample_tree(roots[0], is_large=True).items():
        case.do(
            events.RegCreateKeyEx("N1", key),
            *(events.RegSetValueEx("N1", key, *item) for item in values.items()),
        )
    case.write("N1", roots[1:])
    case.do(WAIT, MoveClusterGroup(group, "N2"))
    case.write("N2", [roots[1].swapcase()], "pORT")
    case.write("N2", [roots[2]] * 5)
    case.write("N2", [f"{roots[3]}\\New\\Deep", f"{roots[3]}-not-a-root"])
    case.do(
        events.RegDeleteValue("N2", roots[4], "Port"),
        events.RegDeleteTree("N2", f"{roots[0]}\\Sub"),
    )
    case.do(WAIT, MoveClusterGroup(group, "N1"))


@_case(Case("move-right-after-a-change", (_MOVE,), ("A1", "A2")))
def _move_right_after_a_change(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(4))
    case.do(OnlineClusterResource(resource))
    for owner, target in (("N1", "N2"), ("N2", "N1"), ("N1", "N2")):
        case.write(target, roots[:2], "Passive")
        case.write(owner, roots)
        case.do(MoveClusterGroup(group, target))


@_case(Case("offline-change-overwritten", (_OFFLINE,), ("A30",)))
def _offline_change(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(7))
    for calls in ((), (WAIT,), (MoveClusterGroup(group, "N2"),)):
        case.write("N1", [*roots[:2], f"{roots[2]}\\New\\Deep"])
        case.write("N1", roots[1:4], "Offline")
        case.do(events.RegDeleteValue("N1", roots[4], "Port"))
        for root, near in zip(roots[5:], NEAR_COPIES, strict=False):
            case.do(events.RegSetValueEx("N1", root, "Port", near.change("first on N1")))
        case.do(*calls, OnlineClusterResource(resource), OfflineClusterResource(resource))


@_case(Case("instances-share-a-key", (_MOVE,), ("A24",)))
def _instances(case: Case) -> None:
    first, first_group = case.resource(roots := case.keys(1))
    second, second_group = case.resource(roots, "N2")
    case.do(OnlineClusterResource(first), OnlineClusterResource(second))
    case.write("N2", roots)
    case.do(
        MoveClusterGroup(second_group, "N1"),
        WAIT,
        events.FailClusterResource(first),
        OnlineClusterResource(first),
        MoveClusterGroup(first_group, "N2"),
    )


@_case(Case("nested-roots", (_MOVE,), optional=True))
def _nested_roots(case: Case) -> None:
    (outer,) = case.keys(1)
    resource, group = case.resource([outer, f"{outer}\\Sub"])
    case.do(OnlineClusterResource(resource))
    case.write("N1", [outer, f"{outer}\\Sub"])
    case.do(WAIT, MoveClusterGroup(group, "N2"))
    case.write("N2", [f"{outer}\\Sub"])
    case.probe(resource, group, "N1")
    case.code(resource, _DELETE, outer)
    case.write("N1", [outer, f"{outer}\\Sub"])
    case.probe(resource, group, "N2")


_CAPTURES: Final = 11
"""More captures of one root than a one-digit generation number can count."""


@_case(
    Case(
        "captured-while-online",
        ("CaptureDelayPasses",),
        ("A1",),
        needs_one_of=("FailClusterResource", _STORED),
        since=2,
    )
)
def _captured_while_online(case: Case) -> None:
    """Give each kind of change a root of its own, so that no other change gets it captured."""
    pairs = [(value, near.change(value)) for near in NEAR_COPIES for value in near.originals[:3]]
    resource, group = case.resource(roots := case.keys(8 + len(pairs)))
    often, burst, nested, deleted, pruned, emptied, hollow, reverted, *near_roots = roots
    case.do(OnlineClusterResource(resource))
    for side, (node, target) in enumerate((("N1", "N2"), ("N2", "N1"))):
        writes = [
            [
                events.RegSetValueEx(node, root, "Port", pair[index])
                for root, pair in zip(near_roots, pairs, strict=True)
            ]
            for index in (side, 1 - side)
        ]
        case.do(*writes[0])
        case.write(node, [deleted, f"{pruned}\\Sub\\Deep", emptied, reverted])
        for _ in range(1 if side else _CAPTURES - 1):
            case.write(node, [often])
            case.do(WAIT)
        case.do(*writes[1], events.RegSetValueEx(node, reverted, "Port", "first on N1"))
        case.write(node, [often, *[burst] * 4, f"{nested}\\Sub", f"{hollow}\\{node}"])
        case.write(node, [deleted], "Gone")
        case.do(
            events.RegDeleteValue(node, deleted, "Gone"),
            events.RegDeleteValue(node, emptied, "Port"),
            events.RegDeleteValue(node, f"{hollow}\\{node}", "Port"),
            events.RegDeleteTree(node, f"{pruned}\\Sub" + "\\Deep" * side),
        )
        case.probe(resource, group, target)


@_case(Case("unusual-names", (_MOVE,), since=3))
def _unusual_names(case: Case) -> None:
    """Use each token as a whole text, and inside one or at its ends."""
    resource, group = case.resource(roots := case.keys(2))
    keys, values = roots
    long_names = [f"{'n' * 254}{end}" for end in "12"]
    inner = [token for token in TOKENS if is_key_name(f"a{token}b")]
    packed = [f"a{'b'.join(inner[start::16])}b" for start in range(16)]
    ends = [f"{token}a{token}" if is_value_name(token) else f"a{token}" for token in TOKENS]
    case.do(OnlineClusterResource(resource))
    names = filter(is_key_name, (*TOKENS, *packed, "a.", "a ", *long_names))
    case.write("N1", [f"{keys}\\{name}" for name in names])
    for index, text in enumerate((*TOKENS, *ends, *long_names)):
        name = text if is_value_name(text) else f"Text {index}"
        case.do(events.RegSetValueEx("N1", values, name, text))
    case.probe(resource, group, "N2")
    # As patterns, these match their siblings.
    for name in ("*", "_", "%"):
        case.do(events.RegDeleteTree("N2", f"{keys}\\{name}"))
        case.do(events.RegDeleteValue("N2", values, name))
    case.probe(resource, group, "N1")


_EDITS: Final = (
    *(Editor.write, Editor.write_in_other_case, Editor.delete_value, Editor.delete_key),
    *(Editor.recreate_key, Editor.move_data, Editor.copy_key, Editor.create_empty_key),
)


def _on(node: str, calls: Iterable[AnyEvent]) -> list[AnyEvent]:
    return [replace(call, node=node) for call in calls if isinstance(call, events.RegistryWrite)]


@_case(Case("edits-of-a-known-tree", (_MOVE,), since=3))
def _edits_of_a_known_tree(case: Case) -> None:
    """Give each edit a root, and move to a node that has the tree from just before the edit."""
    kinds = [*product(_EDITS, ("alone", "both twins", "one twin", "used again"))]
    resource, group = case.resource(roots := case.keys(len(kinds)))
    before, changes, again = list[AnyEvent](), list[AnyEvent](), list[str]()
    for index, (root, (edit, second_edit)) in enumerate(zip(roots, kinds, strict=True)):
        variety = (0, 255, 100, 0)[index % 4]
        choices = Choices(*bytes(STEP_BYTES))._replace(key=125, value=variety, detail=variety)
        editor = Editor(Tree({}), root, choices, serial=index, only_value=None, one_value=False)
        first, change = ([*chain(*bursts)] for bursts in split_edit(edit(editor)))
        first, twin = first or [*chain(*editor.prepare())], editor.twin()
        before += [*first, *map(twin, first if "twin" in second_edit else ())]
        changes += [*change, *map(twin, change if second_edit == "both twins" else ())]
        again += [getattr(change[-1], "key", root)] if second_edit == "used again" else []
    case.do(OnlineClusterResource(resource), *_on("N1", before), MoveClusterGroup(group, "N2"))
    case.do(*_on("N2", changes))
    for _ in range(2):
        case.do(WAIT)
        case.write("N2", again)
    case.probe(resource, group, "N1")


@_case(Case("equal-roots", (_MOVE,), since=3))
def _equal_roots(case: Case) -> None:
    """Roots have the same data and pending changes. One changes or is removed, and not the rest."""
    (first,) = case.keys(1)
    roots = [first, f"{first}2", f"{first}22", f"{first}3\\K00"]
    (resource, group), (other, other_group) = case.resource(roots[:2]), case.resource(roots[2:])
    case.do(OnlineClusterResource(resource), OnlineClusterResource(other))
    case.do(*(events.RegSetValueEx("N1", f"{root}\\Sub", "Port", 1) for root in roots), WAIT)
    case.code(resource, _DELETE, first)
    case.do(events.RegDeleteTree("N1", f"{roots[2]}\\Sub"), WAIT)
    case.do(events.FailClusterResource(resource), MoveClusterGroup(group, "N2"))
    case.write("N1", roots[2:])
    case.do(OfflineClusterResource(resource))
    case.probe(other, other_group, "N2")
    case.write("N2", roots[:2])
    case.code(resource, _ADD, first)
    case.do(OnlineClusterResource(resource))
    case.write("N2", roots)
    case.probe(resource, group, "N1")
    case.probe(other, other_group, "N1")


@_case(Case("blocked-restore", ("RegSetKeySecurity", _OFFLINE), since=3))
def _blocked_restore(case: Case) -> None:
    """The key stays protected after a restore that it blocked."""
    resource, _ = case.resource(roots := case.keys(1))
    for is_writable in (False, None, True):
        case.write("N1", roots)
        if is_writable is not None:
            case.do(events.RegSetKeySecurity("N1", roots[0], is_writable))
        case.do(OnlineClusterResource(resource), OfflineClusterResource(resource))


@_case(Case("many-roots", (_MOVE,), optional=True, since=2))
def _many_roots(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(MANY_ROOTS))
    case.do(OnlineClusterResource(resource))
    for node, target in (("N1", "N2"), ("N2", "N1")):
        case.write(node, [f"{roots[0]}\\Sub", *roots[1:], *[roots[1]] * 4])
        case.probe(resource, group, target)


@_case(Case("add-list-delete", (_CODE,), ("A4", "A5", "A9", "A33")))
def _add_list_delete(case: Case) -> None:
    resource, group = case.resource([])
    case.write("N1", roots := case.keys(3))
    for root in (roots[0], roots[0].upper(), roots[1]):
        case.code(resource, _ADD, root)
    case.write("N1", roots)
    case.do(OnlineClusterResource(resource))
    for code, root in (
        (_ADD, roots[2]),
        (_DELETE, roots[1]),
        (_DELETE, roots[1]),
        (_DELETE, roots[0]),
        (_ADD, roots[0]),
    ):
        case.code(resource, code, root)
    # Buffers for all of the list, for none of it, for one character and for one of its two roots.
    for size in (LARGE_BUFFER, 0, 2, 2 * len(f"{roots[0]}\0\0")):
        case.code(resource, "GET_REGISTRY_CHECKPOINTS", size=size)
    case.write("N1", roots)
    case.probe(resource, group, "N2")


@_case(Case("add-a-missing-key", (_CODE,), ("A6",)))
def _add_a_missing_key(case: Case) -> None:
    resource, _ = case.resource([])
    case.code(resource, _ADD, *case.keys(1))


@_case(Case("add-with-a-leading-backslash", (_CODE,), ("A7",)))
def _leading_backslash(case: Case) -> None:
    resource, _ = case.resource([])
    case.write("N1", roots := case.keys(1))
    case.code(resource, _ADD, f"\\{roots[0]}")


@_case(Case("root-recreated-while-online", ("RegDeleteTree", _MOVE), ("A45",)))
def _root_recreated(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(2))
    case.do(OnlineClusterResource(resource), *(events.RegDeleteTree("N1", root) for root in roots))
    case.write("N1", roots[:1])
    case.do(WAIT, MoveClusterGroup(group, "N2"))


@_case(
    Case(
        "deleted-with-resource",
        ("DeleteClusterResource", _OFFLINE),
        ("A32",),
        needs_one_of=("CreateClusterResource", _STORED),
    )
)
def _deleted_with_resource(case: Case) -> None:
    resource, group = case.resource(roots := case.keys(2))
    case.do(OnlineClusterResource(resource), OfflineClusterResource(resource))
    case.do(events.DeleteClusterResource(resource), events.CreateClusterResource(resource, group))
    case.write("N1", roots)
    case.code(resource, "GET_REGISTRY_CHECKPOINTS")
    case.do(OnlineClusterResource(resource))


@_case(Case("dependency-order", (_OFFLINE,), optional=True))
def _dependency_order(case: Case) -> None:
    """Two stored copies of a shared root differ, so the tree shows which was restored last."""
    shared, own = case.keys(2)
    provider, _ = case.resource([shared, own])
    dependent, _ = case.resource([shared], provider=case.resources[0])
    case.do(OnlineClusterResource(provider))
    case.write("N1", [shared])
    case.do(WAIT, OfflineClusterResource(provider), OnlineClusterResource(dependent))
    # The provider is watched although only its dependent was asked to start.
    case.write("N1", [own])
    case.do(WAIT, OfflineClusterResource(dependent), events.FailClusterResource(provider))
    case.do(OnlineClusterResource(provider))
    case.code(dependent, _ADD, own)
    case.do(OnlineClusterResource(dependent), OfflineClusterResource(provider))


@_case(Case("32-bit-view", (_CODE,)))
def _view(case: Case) -> None:
    resource, group = case.resource([])
    case.write("N1", roots := case.keys(1))
    case.write("N1", roots, view="32")
    case.code(resource, f"{_ADD}_32BIT", roots[0])
    case.write("N1", roots)
    case.write("N1", roots, view="32")
    case.do(OnlineClusterResource(resource))
    case.write("N1", roots, view="32")
    case.do(WAIT, MoveClusterGroup(group, "N2"))


@_case(Case("key-container", (_CODE, "CryptGenKey"), ("A39",)))
def _container(case: Case) -> None:
    resource, group = case.resource([])
    box = TEST_CONTAINERS[0]
    case.do(events.CryptGenKey("N1", box, "added"))
    case.code(resource, "ADD_CRYPTO_CHECKPOINT", box)
    case.do(events.CryptGenKey("N1", box, "offline"), OnlineClusterResource(resource))
    case.do(events.CryptGenKey("N1", box, "online"), WAIT, MoveClusterGroup(group, "N2"))
    case.code(resource, "GET_CRYPTO_CHECKPOINTS")
    case.code(resource, "DELETE_CRYPTO_CHECKPOINT", box)
    case.code(resource, "ADD_CRYPTO_CHECKPOINT", box)
    case.do(MoveClusterGroup(group, "N1"))


_LARGE: Final = 2**16
"""More than a 16-bit length can hold, and a multiple of the usual block sizes."""


@_case(Case("large-values", (_MOVE,), by_hand=False, since=4))
def _large_values(case: Case) -> None:
    """Random bytes do not compress, and zeros are a run of equal blocks. Then one byte changes."""
    resource, group = case.resource(roots := case.keys(1))
    contents = {"Random": shake_128(b"clusckpt").digest(_LARGE + 1), "Zeros": bytes(_LARGE)}
    case.do(OnlineClusterResource(resource))
    for node, target in (("N1", "N2"), ("N2", "N1")):
        for name, content in contents.items():
            value = raw(RegistryType.REG_BINARY, content)
            case.do(events.RegSetValueEx(node, roots[0], name, value))
            contents[name] = content[: _LARGE // 2] + b"\1" + content[_LARGE // 2 + 1 :]
        case.do(WAIT, MoveClusterGroup(group, target))


@_case(
    Case("blocked-subkeys", (_MOVE,), needs_one_of=("RegSetKeySecurity", "RegOpenKeyEx"), since=4)
)
def _blocked_subkeys(case: Case) -> None:
    """A denied subkey and an open one are captured and saved like any other."""
    resource, group = case.resource(roots := case.keys(2))
    denied, opened = subkeys = [f"{root}\\Sub" for root in roots]

    def block_and_capture(node: str) -> None:
        case.write(node, subkeys)
        case.do(events.RegSetKeySecurity(node, denied, writable=False))
        case.do(events.RegOpenKeyEx(node, opened))
        case.write(node, [*roots, *subkeys], node)
        case.do(WAIT)

    def release(node: str) -> None:
        case.do(events.RegSetKeySecurity(node, denied, writable=True))
        case.do(events.RegCloseKey(node, opened))

    case.do(OnlineClusterResource(resource))
    block_and_capture("N1")
    case.write("N1", roots)  # so that the move has something to save
    case.do(MoveClusterGroup(group, "N2"))
    release("N1")
    block_and_capture("N2")
    release("N2")  # or the restore after the failure could fail
    case.do(events.FailClusterResource(resource), OnlineClusterResource(resource))


def _outage(case: Case, *calls: AnyEvent) -> None:
    """Change data before and after an outage."""
    resource, group = case.resource(roots := case.keys(8))
    case.do(OnlineClusterResource(resource))
    case.write("N1", roots)
    case.do(WAIT, *calls, MoveClusterGroup(group, "N1"), OnlineClusterResource(resource))
    case.write("N1", roots)
    case.do(WAIT, MoveClusterGroup(group, "N2"))


# An outage affects every group, so each of these is the last case before a reset.
@_case(Case("node-crash", ("NodeCrash", "NodeJoin"), ("A1",), "crashes"))
def _crash(case: Case) -> None:
    """Crash each owner in turn. A node that was down must restore, and then capture again."""
    resource, group = case.resource(roots := case.keys(8))
    case.do(OnlineClusterResource(resource))
    for owner, other in (("N1", "N2"), ("N2", "N1"), ("N1", "N2")):
        case.write(owner, [*roots[1:], f"{roots[0]}\\{len(case.events)}"])
        case.do(WAIT, events.NodeJoin(other), events.NodeCrash(owner))
    case.write("N2", roots)
    case.do(WAIT, events.NodeJoin("N1"), MoveClusterGroup(group, "N1"))
    case.write("N1", roots)
    case.do(WAIT, MoveClusterGroup(group, "N2"))


@_case(Case("quorum-loss", ("QuorumChange", "NodeJoin"), (), "quorum-loss", stage=2))
def _quorum_loss(case: Case) -> None:
    _outage(
        case,
        events.QuorumChange("lost"),
        events.QuorumChange("online"),
        events.NodeJoin("N1"),
        events.NodeJoin("N2"),
    )


@_case(
    Case(
        "database-restore",
        ("BackupClusterDatabase", "RestoreClusterDatabase", "NodeJoin"),
        (),
        "database-restore",
        stage=3,
    )
)
def _database_restore(case: Case) -> None:
    later = events.RegSetValueEx("N1", case.keys(1)[0], "Port", "after the backup")
    restore = events.RestoreClusterDatabase(BACKUP, "N1", force=True)
    _outage(case, events.BackupClusterDatabase(BACKUP), later, WAIT, restore, events.NodeJoin("N2"))
