"""What to do with a shrunk failure: keep it as a test, or exclude its input and go on."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import msgspec

from clusckpt.oracle import Violation
from clusckpt.oracle.conclusion import Writes
from clusckpt.reporting.abbreviation import counted_runs, numbered_part
from clusckpt.testkit.exclusions import ORDINARY_KEY, is_plain, kinds_of
from clusckpt.testkit.systems.blocking import WRAPPER
from clusckpt.testkit.systems.methods import arguments_of, method_of
from clusckpt_model.names import SEPARATOR
from clusckpt_model.rules import Part
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent, Observe, RegistryWrite
from clusckpt_spec.formats.trace import Header, Trace
from clusckpt_spec.formats.values import RawValue

NOT_REPRODUCIBLE = "Not reproducible: the implementation behaved differently on a rerun."
PASTE_TITLE = "To keep it as a pytest test:"
NOT_READ_BETWEEN = (
    "the system's data was not read between these calls, only after the last one; "
    "a test that reads after each call, as watch does, may pass"
)
MAX_SHOWN_TEST = 2000
"""A regression test with more characters is only saved. The wrapper of an async class has 900."""

_MAX_SUSPECTS = 3
"""With more unusual values than this, a failure is not shrunk far enough to show its cause."""

_AWKWARD_RESOURCE = re.compile(r"\bR[\W_]1$")
"""A name such as R/1, which one of the short fixed programs gives to a resource."""


def exclusion_advice(
    start: Header | ResetParams, calls: Iterable[AnyEvent], own_keys: Iterable[str] = ()
) -> list[str]:
    """Return a line with the exclusions that would skip a failure, if its input is unusual.

    The failure must be fully shrunk: only then does it need the unusual input that is left. The
    names in `own_keys` are the user's, so shrinking has not tried others.
    """
    trees = (*tree.items() for tree in start.registry.values())
    values = [(key, *item) for key, named in trees for item in (named or {"v": 1}).items()]
    writes = (call for call in calls if isinstance(call, RegistryWrite))
    values += [(c.key, getattr(c, "name", "v"), getattr(c, "value", 1)) for c in writes]
    own = {*key.split(SEPARATOR) for key in own_keys}
    suspects = [
        kinds
        for key, name, value in dict.fromkeys(values)
        if (
            kinds := kinds_of(
                SEPARATOR.join(n for n in key.split(SEPARATOR) if n not in own), name, value
            )
        )
        or not (is_plain(value) or value in range(2 * len(values)))  # shrinking counts from 1
    ]
    if any(_AWKWARD_RESOURCE.search(resource.name) for resource in start.cluster.resources):
        suspects.insert(0, {"punctuation-in-names"})
    if not 0 < len(suspects) <= _MAX_SUSPECTS:
        return []
    options = [f'"{kind}"' for kind in sorted({*kinds for kinds in suspects})]
    # One value does not show which others have the defect, so no predicate is suggested.
    function = "a function of (key, name, value) that matches all such values"
    return [f"   exclude  to get past a known defect, exclude {' or '.join(options) or function}"]


def first_copy_notes(trace: Trace, violation: Violation) -> list[str]:
    """Say where the stored copy came from, if wrong data has no write that a reader could blame."""
    has_write = any(line.event.traits.is_write for line in trace.lines)
    is_data = violation.mismatch is not None and violation.mismatch.part is Part.REGISTRY
    if is_data and trace.header.registry and not has_write:
        return ["the first stored copy was taken at the set-up, from the tree on the owner"]
    return []


class ClassUnderTest(NamedTuple):
    """The name of a class under test. If it `is_async`, `watch` needs a wrapper for it."""

    name: str
    is_async: bool = False


def regression_test(trace: Trace, tested: ClassUnderTest) -> list[str]:
    """Return a pytest test that repeats a trace on a class, or nothing if a call has no method."""
    # `watch` makes its own observations.
    calls = [(method_of(x.event), x.event) for x in trace.lines if not isinstance(x.event, Observe)]
    if not all(name for name, _ in calls):
        return []
    factory = "Blocking" if tested.is_async else tested.name
    body = [*_cluster(trace.header), f"system = checkpoint_oracle.watch({factory}, cluster)"]
    rows = [(name, *arguments_of(event)) for name, event in calls]
    for loop, (_, *arguments), (name, *_) in _loops(rows):
        call = f"system.{name}({', '.join(arguments)})"
        body += [f"{loop}:", f"    {call}"] if loop else [call]
    if _may_show_nothing(trace):
        other = f"checkpoint_cluster(resources={ {'R1': [ORDINARY_KEY]} })"
        body += [
            "# No write above has to survive, so this start keeps a pass from being undecided.",
            f"checkpoint_oracle.watch({factory}, {other}).online('R1')",
        ]
    body += ["checkpoint_oracle.check()", "checkpoint_oracle.warn(fail=True)  # if it is undecided"]
    if any("RawValue(" in line for line in body):
        body.insert(0, f"from {RawValue.__module__} import RawValue")
    head = "def test_regression(checkpoint_oracle, checkpoint_cluster):"
    if tested.is_async:
        body[:0] = filter(None, WRAPPER.replace("Mine", tested.name).splitlines())
    return [head, *(f"    {line}" for line in body)]


def _may_show_nothing(trace: Trace) -> bool:
    """Return whether a correct system may lose every write of a trace, or need not copy any."""
    writes = Writes(trace.header).follow_all(trace.lines)
    may_lose = "failure" in writes.endings or (writes.has_faults and writes.has_counted_write)
    return bool(may_lose or writes.keys_if_all_outside)


def _loops(rows: Sequence[Sequence[object]]) -> Iterator[tuple[str, list[str], Sequence[object]]]:
    """Group rows into loops, and yield three things for each.

    They are its `for` clause (empty for a single row), the Python expression of each field, and its
    first row.
    """
    for run in counted_runs(rows):
        first = rows[run[0]]
        last = rows[run[-1]]
        parts = [a != b and numbered_part(a) for a, b in zip(first, last, strict=True)]
        start = next((part[1] for part in parts if part), 0)
        fields = [*map(literal, first)]
        for index, (before, number, after) in ((i, part) for i, part in enumerate(parts) if part):
            fields[index] = f"i + {number - start}".replace("+ -", "- ").removesuffix(" + 0")
            if isinstance(first[index], str):
                ends = [re.sub("([{}])", r"\1\1", text) for text in (before, after)]
                fields[index] = "f" + repr(f"{{{fields[index]}}}".join(ends))
        yield f"for i in range({start}, {start + len(run)})" if len(run) > 1 else "", fields, first


def _cluster(header: Header) -> Iterator[str]:
    cluster = header.cluster
    registry = literal(header.registry)
    if any(resource.dependencies or resource.possible_owners for resource in cluster.resources):
        yield f"from msgspec import convert; from {Header.__module__} import Header"
        plain = msgspec.to_builtins(Header(header.format, cluster, registry=header.registry))
        yield f"cluster = convert({literal(plain)}, Header)"
        return
    roots = {r.name: [root.key for root in r.registry_checkpoints] for r in cluster.resources}
    groups = {resource.name: resource.group for resource in cluster.resources}
    owners = {group.name: group.owner or cluster.nodes[0] for group in cluster.groups}
    yield f"cluster = checkpoint_cluster(nodes={[*cluster.nodes]}, resources={roots},"
    yield f"    groups={groups}, owners={owners}, registry={registry})"


def literal(value: object) -> str:
    """Return `repr(value)`, with long runs of one character as products, and of entries as loops.

    >>> literal({"hex": "1" * 100 + "0"})
    "{'hex': '1' * 100 + '0'}"
    """
    if isinstance(value, dict):
        items = (
            f"**{{{name}: {item} {loop}}}" if loop else f"{name}: {item}"
            for loop, (name, item), _ in _loops([*value.items()])
        )
        return f"{{{', '.join(items)}}}"
    if not isinstance(value, str) or not value:
        return repr(value)
    parts = re.findall(r"((.)\2{40,})|((?:(?!(.)\4{40}).)+)", value, re.DOTALL)
    return " + ".join(
        f"{char!r} * {len(run)}" if run else repr(rest) for run, char, rest, _ in parts
    )
