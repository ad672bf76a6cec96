"""Compare observed data with the versions of a checkpoint, and describe how it differs."""

from collections.abc import Sequence

from clusckpt.oracle.blame.seen_trees import TreeVersion, versions_after
from clusckpt.oracle.blame.slots import Slots, data_at
from clusckpt_spec.formats.trace import TraceLine


def differences(versions: Sequence[TreeVersion], seen: Slots) -> Slots:
    """Return the data that none of some versions has."""
    return {
        slot: data
        for slot, data in seen.items()
        if all(data_at(version.tree, slot) != data for version in reversed(versions))
    }


def missed_write(versions: Sequence[TreeVersion], wrong: Slots) -> TraceLine | None:
    """Return the first line that replaced some data, if all of it is in earlier versions."""
    found = []
    for slot, data in wrong.items():
        later = versions_after(versions, {slot: data})
        if not later:
            return None
        found.append(later)
    return max(found, key=len)[0].line if found else None


def counted(slots: Slots) -> str:
    """Count the values, or the keys if there is no value."""
    values = sum(name is not None for _, name in slots)
    count, noun = (values, "value") if values else (len(slots), "key")
    return f"one {noun}" if count == 1 else f"{count} {noun}s"


def has_lost_type(versions: Sequence[TreeVersion], wrong: Slots) -> bool:
    """Return whether a wrong value has the bytes that it has in the last version."""
    pairs = ((data, data_at(versions[-1].tree, slot)) for slot, data in wrong.items())
    return any(data and right and data[1] == right[1] for data, right in pairs)


def describe_changes(versions: Sequence[TreeVersion], wrong: Slots) -> str:
    """Say how many values are missing, new or changed."""
    kinds: dict[str, Slots] = {}
    for slot, data in wrong.items():
        right = data_at(versions[-1].tree, slot)
        if data and right:
            kind = "arrived with another type" if data[1] == right[1] else "arrived changed"
        else:
            kind = "appeared" if data else "did not arrive"
        kinds.setdefault(kind, {})[slot] = data
    return " and ".join(f"{counted(slots)} {kind}" for kind, slots in kinds.items())
