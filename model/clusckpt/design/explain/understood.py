"""What was understood of what somebody told, so that a misreading shows."""

from collections.abc import Iterator

from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Then, Told

_THEN = {
    Then.START: "The service was started.",
    Then.FAILOVER: "The service went to another node.",
    Then.FAILBACK: "The service went back to the node where it had been.",
    Then.NOTHING: "It happens while nothing is started or moved.",
    Then.OTHER_SERVICE: "Another service came to the same node.",
}
_CIRCUMSTANCES = {
    Cause.STARTED_OUTSIDE: "The service was started by hand, and not by the cluster.",
    Cause.CHANGED_ELSEWHERE: "The change was made on a node where the service was not.",
    Cause.RESOURCE_ANEW: "The resource was deleted and created again.",
    Cause.OLD_BACKUP: "A backup of the cluster was restored.",
    Cause.COPY_LOST: "Files of the quorum were lost.",
    Cause.BOUND: "The value is of use on one computer only.",
    Cause.OTHER_VIEW: "It is a 32-bit program.",
}
_LOST = {
    Seen.WRONG: "The setting is not as somebody left it.",
    Seen.MISSING: "The setting, or its registry key, is not there.",
    Seen.BROKEN: "The service does not work.",
}


def understood(told: Told) -> tuple[str, ...]:
    """Say in short sentences what is known.

    >>> understood(Told(running=False, then=Then.START, lost=Seen.WRONG))[0]
    'The setting was changed while the service was stopped.'
    """
    return tuple(_sentences(told)) or ("Nothing about a setting that was lost.",)


def _sentences(told: Told) -> Iterator[str]:
    names = told.names
    if names.setting or names.key:
        place = f" on {names.changed_on}" if names.changed_on else ""
        yield f"It is about {names.setting or names.key}{place}."
    if told.alternates:
        yield "Whichever node is repaired, the other one breaks."
    elif told.apart:
        yield "The nodes show different settings, and the service has not moved since the change."
    else:
        yield from _timeline(told)
    known = {
        "The node failed soon after the change.": told.crashed,
        "Nobody changed anything by hand.": told.by_hand is False,
        "Its key is on the checkpoint list.": told.listed is True,
        "Its key is not on the checkpoint list.": told.listed is False,
        "An event says that a saved copy could not be put back.": told.not_put_back,
        "The registry key was deleted and made anew.": told.made_anew,
    }
    yield from (sentence for sentence, so in known.items() if so)
    yield from (sentence for cause, sentence in _CIRCUMSTANCES.items() if cause in told.points_to)


def _timeline(told: Told) -> Iterator[str]:
    """What happened, in its order."""
    if told.broken:
        yield "The service does not run with the setting as it is."
    if told.running is not None:
        state = "running" if told.running else "stopped"
        if told.pending:
            state = "still starting or stopping, when a change can be lost as if it were stopped"
        done = "corrected" if told.broken else "changed"
        yield f"The setting was {done} while the service was {state}."
    if told.worked:
        yield "It was right for a time."
    if told.then is not None:
        yield _THEN[told.then]
    if told.lost is not None:
        yield _LOST[told.lost]
    if told.back_is_right is not None:
        yield f"On the first node it is {'right' if told.back_is_right else 'wrong as well'}."
