"""What to do with a shrunk failure: keep it as a test, or exclude its input and go on."""

import re
from collections.abc import Iterable, Iterator

import msgspec

from clusckpt.testkit.exclusions import kinds_of
from clusckpt.testkit.systems.objects import OPERATIONS, method_of
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx
from clusckpt_spec.formats.trace import Header, Trace
from clusckpt_spec.formats.values import RawValue

MAX_SHOWN_TEST = 1200
"""A regression test with more characters is only saved."""

_MAX_SUSPECTS = 3
"""With more unusual values than this, a failure is not shrunk far enough to show its cause."""

_MAX_PREDICATE_LENGTH = 120
_PLAIN = re.compile(r"\d|'(x|old|first|first on \w+)'")
"""The data of initial registries, and what shrinking puts in place of irrelevant data."""


def exclusion_advice(start: Header | ResetParams, calls: Iterable[AnyEvent]) -> list[str]:
    """Return a line with the exclusions that would skip a failure, if its input is unusual."""
    trees = (item for tree in start.registry.values() for item in tree.items())
    values = [(key, *item) for key, named in trees for item in named.items()]
    values += [(c.key, c.name, c.value) for c in calls if isinstance(c, RegSetValueEx)]
    suspects = [
        v for v in dict.fromkeys(values) if kinds_of(*v) or not _PLAIN.fullmatch(repr(v[2]))
    ]
    if not 0 < len(suspects) <= _MAX_SUSPECTS:
        return []
    options = [f'"{kind}"' for kind in sorted({kind for v in suspects for kind in kinds_of(*v)})]
    value = suspects[-1][2]
    test = f"value == {literal(value)}"
    if isinstance(value, RawValue):
        test = f"{value.hex!r} in getattr(value, 'hex', '')"
    predicate = f"lambda key, name, value: {test if len(test) < _MAX_PREDICATE_LENGTH else '...'}"
    return [f"   exclude  to get past a known defect, exclude {' or '.join(options) or predicate}"]


def regression_test(trace: Trace, factory: str) -> list[str]:
    """Return a pytest test that repeats a trace on a class, or nothing if a call has no method."""
    calls = [(method_of(line.event), line.event) for line in trace.lines]
    if not all(name for name, _ in calls):
        return []
    body = [*_cluster(trace.header), f"system = checkpoint_oracle.watch({factory}, cluster)"]
    for name, event in calls:
        arguments = (literal(getattr(event, field)) for field in OPERATIONS[name][1])
        body.append(f"system.{name}({', '.join(arguments)})")
    if any("RawValue(" in line for line in body):
        body.insert(0, f"from {RawValue.__module__} import RawValue")
    head = "def test_regression(checkpoint_oracle, checkpoint_cluster):"
    return [head, *(f"    {line}" for line in body)]


def _cluster(header: Header) -> Iterator[str]:
    cluster, registry = header.cluster, literal(header.registry)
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
    """Return `repr(value)`, with long runs of one character written as products.

    >>> literal({"hex": "1" * 100 + "0"})
    "{'hex': '1' * 100 + '0'}"
    """
    if isinstance(value, dict):
        return f"{{{', '.join(f'{name!r}: {literal(item)}' for name, item in value.items())}}}"
    if not isinstance(value, str) or not value:
        return repr(value)
    parts = re.findall(r"((.)\2{40,})|((?:(?!(.)\4{40}).)+)", value, re.DOTALL)
    return " + ".join(
        f"{char!r} * {len(run)}" if run else repr(rest) for run, char, rest, _ in parts
    )
