"""Faults that a read after each call hides, or that only a later change of the data shows."""

from dataclasses import replace

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.registry import RegistryKey
from clusckpt_model.state import Quorum
from clusckpt_model.steps import step
from clusckpt_spec.formats import events
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful.plain_replicator import Replicator
from tests.support.testkit.conformance.error_paths import is_refusal


def refusal_of(request):
    """Return a trigger for a request that is refused, or that meets a full quorum."""

    def is_trigger(state, event, outcome):
        return event == request and (is_refusal(outcome) or state.quorum is Quorum.FULL)

    return is_trigger


def return_of_a_generation(state, event, _outcome):
    """A trigger for the restore of a backup, and for the node that forms the cluster."""
    forms = isinstance(event, events.NodeJoin) and not state.is_served
    return forms or isinstance(event, events.RestoreClusterDatabase)


def _is_online(state):
    return "R1" in state.resources and state.resource_state("R1") == "Online"


class FaultAfterACall(ModelSystem):
    """The model, which refuses whatever it may. This base class has no fault.

    Attributes:
        has_struck: whether the call that `is_trigger` selects has been made.
        can_be_seen: whether the fault has left a state that some calls and a read would show.
    """

    def __init__(self, is_trigger):
        """Use a reading that saves at a stop, which can hide both faults."""
        super().__init__(WINDOWS_OBSERVED, behaviour=self._step)
        self._is_trigger = is_trigger
        self.has_struck = self.can_be_seen = False

    def _step(self, state, event, rules):
        outcomes = step(state, event, rules)
        outcomes = frozenset(filter(is_refusal, outcomes)) or outcomes
        if self.has_struck:
            return frozenset(replace(o, state=self._later(state, event, o.state)) for o in outcomes)
        self._before(state)
        if not any(self._is_trigger(state, event, outcome) for outcome in outcomes):
            return outcomes
        self.has_struck = True
        return frozenset(replace(o, state=self._strike(o.state)) for o in outcomes)

    def _before(self, _state):
        pass

    def _strike(self, state):
        return state

    def _later(self, _state, _event, after):
        return after


class CapturesStop(FaultAfterACall):
    """After the call, nothing is captured while the resource is online. A stop still saves."""

    _is_paused = False

    def _strike(self, state):
        self._is_paused = self.can_be_seen = True
        return state

    def _later(self, state, event, after):
        captures = isinstance(event, events.RegistryWrite | events.CaptureDelayPasses)
        if self._is_paused and _is_online(state) and captures:
            return replace(after, copies=state.copies)
        return after


class CapturesStopUntilARestart(CapturesStop):
    """The next start of the resource cures the fault."""

    def _later(self, state, event, after):
        if not _is_online(state):
            self._is_paused = False
        return super()._later(state, event, after)

    def _strike(self, state):
        super()._strike(state)
        self.can_be_seen = _is_online(state)
        return state


class MergesAnOlderCopy(FaultAfterACall):
    """The call writes the values of the copy before the stored one over it."""

    def __init__(self, is_trigger):
        """Start without any copy."""
        super().__init__(is_trigger)
        self._generations = {}

    def _before(self, state):
        for name, copy in state.copies.items():
            known = self._generations.setdefault(name, [])
            if isinstance(copy, RegistryKey) and copy not in known:
                known.append(copy)

    def _strike(self, state):
        copies = state.copies
        for name, copy in state.copies.items():
            known = self._generations.get(name, [])
            if copy in known[1:]:
                older = known[known.index(copy) - 1]
                merged = RegistryKey(copy.values.update(older.values), copy.subkeys)
                self.can_be_seen |= merged != copy
                copies = copies.insert(name, merged)
        return replace(state, copies=copies)


class BuffersWrites(Replicator):
    """A correct class with a write buffer, which a read, a save and a restore flush."""

    def __init__(self, cluster, registry):
        """Start with an empty buffer."""
        self.pending = []
        super().__init__(cluster, registry)

    def flush(self):
        """Make the buffered writes."""
        while self.pending:
            super().set_value(*self.pending.pop(0))

    def set_value(self, node, key, name, value):
        """Buffer the write."""
        self.pending.append((node, key, name, value))

    def read_key(self, node, key):
        """Flush, and read."""
        self.flush()
        return super().read_key(node, key)

    def save(self, resource):
        """Flush, and save."""
        self.flush()
        super().save(resource)

    def restore(self, resource):
        """Flush, and restore."""
        self.flush()
        super().restore(resource)


class SaveForgetsTheBuffer(BuffersWrites):
    """Loses each write, unless a read comes before the save."""

    save = Replicator.save
