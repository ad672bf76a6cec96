"""A resource that did not come online, as people tell it: by its state, and not by what failed.

Any program may fail for reasons of its own, and no checkpoint rule says otherwise. In the model
that is an event, `FailClusterResource`; who writes down what happened has only seen `Failed`.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

import msgspec

from clusckpt.files.trace_line import status_number
from clusckpt.oracle.blame import COMES_ONLINE
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import FailClusterResource
from clusckpt_spec.formats.trace import TraceLine

_FAILED = state_label(ResourceState.FAILED)


@dataclass(frozen=True, slots=True)
class WithOwnFailures:
    """The lines of a trace, in which what was seen to have failed has failed by an event.

    They can be gone through again if `lines` can. `failures` has the resources that have failed in
    the lines gone through, each with the line after which that was first seen.
    """

    lines: Iterable[TraceLine]
    failures: dict[str, int] = field(default_factory=dict)

    def __iter__(self) -> Iterator[TraceLine]:
        """Each line; one after which a resource had failed is followed by its failure."""
        for line in self.lines:
            failed = _seen_failed(line)
            if not failed:
                yield line
                continue
            for name in failed:
                self.failures.setdefault(name, line.number)
            yield msgspec.structs.replace(line, observed=None)
            *others, last = failed
            yield from (_failure(line, name) for name in others)
            yield msgspec.structs.replace(_failure(line, last), observed=line.observed)


def _seen_failed(line: TraceLine) -> list[str]:
    """The resources that were seen failed after something that brings resources online.

    A call that answers that everything is done contradicts that.
    """
    if line.observed is None or not isinstance(line.event, COMES_ONLINE):
        return []
    if isinstance(line.event, FailClusterResource):
        return []
    if line.returned is not None and status_number(line.returned) == Status.ERROR_SUCCESS:
        return []
    return [name for name, state in line.observed.states.items() if state == _FAILED]


def _failure(line: TraceLine, resource: str) -> TraceLine:
    return TraceLine(line.number, FailClusterResource(resource), at=line.at, clock=line.clock)
