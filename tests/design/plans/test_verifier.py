"""The verifier accepts sound plans and names the property that a faulty plan violates."""

import pytest

from clusckpt.design.plans import (
    CopyKey,
    ExportKey,
    Goal,
    ImportKey,
    OwnerOf,
    PlanStep,
    Property,
    SetOwners,
    add_checkpoint,
    add_crypto_checkpoint,
    good_copies,
    remove_checkpoint,
    remove_crypto_checkpoint,
    successors,
    verify,
)
from clusckpt_model.initial import initial_state
from clusckpt_model.registry import key_from_written
from clusckpt_model.state import Container
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    CaptureDelayPasses,
    CryptGenKey,
    MoveClusterGroup,
    RegDeleteTree,
    RegSetValueEx,
)
from clusckpt_spec.formats.events import OfflineClusterResource as Stop
from clusckpt_spec.formats.events import OnlineClusterResource as Start
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header

KEY, WOW = r"Software\Acme", r"Software\Wow6432Node\Acme"
GOOD, BAD = {"Port": 2}, {"Port": 1}
GOAL = Goal("SQL", KEY, key_from_written(GOOD))
SQL = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint(KEY),))
FIX = RegSetValueEx(OwnerOf("SQL"), KEY, "Port", 2)


def states(*history, resources=(SQL,), first=BAD, second=BAD, key=KEY):
    """Return the states of a two-node cluster after some events."""
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"), Group("H", "N2")), resources)
    registry = {"N1": {key: first}, "N2": {key: second}}
    found = {initial_state(Header(TRACE_FORMAT, cluster, registry=registry))}
    for event in history:
        found = successors(found, event)
    return found


def violated(actions, starts, goal=GOAL):
    """Return the property that a plan of these actions violates, or None."""
    failure = verify(tuple(PlanStep(action, "") for action in actions), starts, [goal])
    return failure and failure.violated


def test_online_edit_fixes_and_offline_edit_does_not():
    """Only a captured edit survives a restart."""
    assert violated([FIX], states(Start("SQL"))) is None
    assert violated([Stop("SQL"), FIX, Start("SQL")], states(Start("SQL"))) is not None
    assert violated([], states(Start("SQL"))) is Property.FIXES


def test_plan_must_hold_for_every_start_state():
    """One start state that fails is enough."""
    unlisted = states(Start("SQL"), resources=(Resource("SQL", "G"),))

    assert violated([FIX], states(Start("SQL")) | unlisted) is Property.FIXES
    with pytest.raises(ValueError, match="start state"):
        violated([FIX], [])


def test_start_destroys_an_offline_edit_unless_it_is_exported():
    """A file counts as a good copy."""
    starts = states(RegSetValueEx("N1", KEY, "Port", 2))

    assert violated([Start("SQL"), FIX], starts) is Property.KEEPS_GOOD_COPY
    assert violated([ExportKey(KEY), Start("SQL"), FIX], starts) is None


def test_stopping_the_victim_of_a_shared_key_destroys_its_stored_copy():
    """Going offline saves the other resource's value."""
    guest = Resource("Guest", "H", registry_checkpoints=SQL.registry_checkpoints)
    history = Start("SQL"), RegSetValueEx("N1", KEY, "Port", 2), CaptureDelayPasses()
    starts = states(*history, Start("Guest"), resources=(SQL, guest))
    starts = {
        state
        for state in successors(
            successors(starts, RegSetValueEx("N2", KEY, "Port", 3)), MoveClusterGroup("H", "N1")
        )
        if good_copies(state, GOAL) == (frozenset(), {"SQL"})
    }

    assert violated([ExportKey(KEY), Stop("SQL"), Start("SQL")], starts) is Property.KEEPS_GOOD_COPY


def test_checkpoint_must_be_re_added_in_its_view():
    """The native view has no such key."""
    resource = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint(KEY, "32"),))
    starts, goal = states(resources=(resource,), key=WOW), Goal("SQL", WOW, GOAL.good)
    begin = [remove_checkpoint("SQL", KEY), RegSetValueEx("N1", WOW, "Port", 2)]

    assert violated([*begin, add_checkpoint("SQL", KEY)], starts, goal) is Property.RUNS
    assert violated([*begin, add_checkpoint("SQL", KEY, "32")], starts, goal) is None


def test_dependents_must_be_restarted():
    """Stopping a provider stops what depends on it."""
    name = Resource("Name", "G", registry_checkpoints=SQL.registry_checkpoints)
    starts = states(Start("SQL"), resources=(name, Resource("SQL", "G", dependencies=("Name",))))
    steps = [Stop("Name"), remove_checkpoint("Name", KEY), FIX, add_checkpoint("Name", KEY)]

    assert violated([*steps, Start("Name")], starts) is Property.KEEPS_ONLINE
    assert violated([*steps, Start("SQL")], starts) is None
    assert violated([remove_checkpoint("SQL", KEY)], starts) is Property.RUNS


def test_reg_import_keeps_added_values():
    """An added value survives reg import."""
    starts = states(first={**GOOD, "Added": 1}, second=GOOD)
    begin = [ExportKey(KEY), remove_checkpoint("SQL", KEY)]
    end = [ImportKey("N1", KEY, "N2"), add_checkpoint("SQL", KEY), Start("SQL")]

    assert violated([*begin, *end], starts) is Property.FIXES
    assert violated([*begin, RegDeleteTree("N1", KEY), *end], starts) is None


def test_plan_that_moves_data_to_a_new_key_is_accepted():
    """A copy under the old name counts until the new one exists."""
    new, starts = KEY + " (SQL)", states(Start("SQL"), first=GOOD)
    copy = CopyKey(OwnerOf("SQL"), KEY, new)
    steps = [Stop("SQL"), copy, remove_checkpoint("SQL", KEY), add_checkpoint("SQL", new)]
    steps, goal = [*steps, Start("SQL")], Goal("SQL", new, GOAL.good, old_key=KEY)
    stated = tuple(PlanStep(action, "", permanent=action is steps[2]) for action in steps)

    assert verify(stated, starts, [goal]) is None
    assert violated(steps, starts, goal) is Property.KEEPS_CHECKPOINTS


def test_unprotected_data_is_safe_only_if_group_cannot_move():
    """Data without a checkpoint are safe only if the group cannot move."""
    box = r"1\Provider\Box"
    starts, goal = states(CryptGenKey("N1", box, "k")), Goal("SQL", box, Container("k"))
    add = add_crypto_checkpoint("SQL", box)

    assert violated([add], starts, goal) is None
    assert violated([add, remove_crypto_checkpoint("SQL", box)], starts, goal) is Property.FIXES
    assert violated([SetOwners("SQL", ("N1",))], starts, goal) is None
    assert violated([SetOwners("SQL", ("N2",))], starts, goal) is Property.RUNS
