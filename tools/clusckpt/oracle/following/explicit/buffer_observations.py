"""Compare the output buffer of a list control code with what a candidate state allows.

The buffer is compared by the strings that it contains, in one of the encodings that A16 and A18
allow. Their order matters only if the reading requires the order of the adds (A15). The contents of
the buffer after a failed call are undocumented and are not checked.
"""

from collections.abc import Iterable, Iterator

from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.verdict import Mismatch, format_names
from clusckpt_model.buffers import Listing, decode_list
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register import RuleID


def buffer_mismatches(
    candidate: Candidate, line: TraceLine, seen: Observation
) -> Iterator[Mismatch]:
    """Yield the mismatches in the output buffer and in lpcbBytesReturned."""
    event = line.event
    outcome = candidate.outcome
    if not isinstance(event, ClusterResourceControl) or outcome is None:
        return
    listing = outcome.listing
    if listing is None:
        return
    if seen.bytes_returned is not None:
        yield from _size_mismatches(event, seen.bytes_returned, listing.sizes, outcome.rule)
    if seen.output is not None:
        data = bytes.fromhex(seen.output)
        if listing.is_written:
            yield from _content_mismatches(event, data, listing, outcome.rule)
            if seen.bytes_returned is not None:
                yield from _size_mismatches(event, seen.bytes_returned, {len(data)}, outcome.rule)
        elif event.output_null:
            yield from _null_buffer_mismatches(event, data, outcome.rule)


def _size_mismatches(
    event: ClusterResourceControl, got: int, allowed: Iterable[int], rule: RuleID
) -> Iterator[Mismatch]:
    if got not in allowed:
        what = f"lpcbBytesReturned for {event.resource}"
        sizes = " or ".join(str(size) for size in sorted(allowed))
        yield _mismatch(event, what, str(got), sizes, rule)


def _content_mismatches(
    event: ClusterResourceControl, data: bytes, listing: Listing, rule: RuleID
) -> Iterator[Mismatch]:
    """Yield a mismatch if the encoding, the strings or their order is wrong."""
    fault = listing.fault(data)
    if fault is not None:
        what = f"output buffer for {event.resource}"
        allowed = f"a MULTI_SZ with {listing.ending.value.replace('-', ' ')}"
        yield _mismatch(event, what, fault, allowed, rule)
        return
    strings = decode_list(data, listing.ending)
    if listing.admits(strings):
        return
    if sorted(strings) == sorted(listing.strings):
        what = f"order of the checkpoints of {event.resource}"
        yield _mismatch(event, what, ", ".join(strings), ", ".join(listing.strings), rule)
    else:
        what = f"checkpoints of {event.resource}"
        yield _mismatch(event, what, format_names(strings), format_names(listing.strings), None)


def _null_buffer_mismatches(
    event: ClusterResourceControl, data: bytes, rule: RuleID
) -> Iterator[Mismatch]:
    if data:
        what = f"output buffer for {event.resource}"
        yield _mismatch(event, what, f"{len(data)} bytes", "none: lpOutBuffer is NULL", rule)


def _mismatch(
    event: ClusterResourceControl, what: str, got: str, allowed: str, rule: RuleID | None
) -> Mismatch:
    return Mismatch(Part.LIST, fold(event.resource), None, what, got, allowed, rule=rule)
