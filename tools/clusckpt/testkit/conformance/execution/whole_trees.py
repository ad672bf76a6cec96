"""Observe an adapter that declares `whole_trees`, and write down what its answer leaves out.

A program names every key and value that the model can have. So an answer is complete once it has
a null for each of those names that it lacks, and the rest of the kit needs no second form.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Final, NamedTuple, NoReturn

from msgspec.structs import replace

from clusckpt.files.keys.key_checks import CONTROL_CHARACTER
from clusckpt.messages.text import quoted
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault, SystemUnderTest
from clusckpt_model.names import SEPARATOR, Folded, fold, is_under
from clusckpt_model.registry import MAX_KEY_NAME_LENGTH, value_of
from clusckpt_spec.formats.adapter import Capabilities, NamedValues, ObserveParams
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree

VALUES_NOT_CHECKED: Final = "extra values were not checked: declare whole_trees in initialize"

_NULL_ADVICE: Final = "send {} for a key without values, because null means that it does not exist"


def null_key_notes(keys: Sequence[str]) -> list[str]:
    """Return the note for a violation whose last answer had null for some keys."""
    return [f"the last answer had null for {quoted(key)}; {_NULL_ADVICE}" for key in keys[:1]]


def has_value(system: SystemUnderTest, capabilities: Capabilities, write: RegSetValueEx) -> bool:
    """Read one value, and return whether it has the data of a write."""
    asked = ObserveParams(registry={write.node: {write.key: (write.name,)}})
    tree = observe(system, capabilities, asked).registry.get(write.node, {})
    found = (tree.get(write.key) or {}).get(write.name)
    return found is not None and value_of("", found) == value_of("", write.value)


def observe(
    system: SystemUnderTest,
    capabilities: Capabilities,
    asked: ObserveParams,
    null_keys: list[str] | None = None,
) -> Observation:
    """Return the requested names and, from an adapter with whole trees, all others below them.

    The keys for which such an adapter has answered null replace the contents of `null_keys`.
    """
    if not capabilities.whole_trees:
        return system.observe(asked)
    request = replace(
        asked,
        registry={
            node: dict.fromkeys(_outline(tuple(keys)).tops, ())
            for node, keys in asked.registry.items()
        },
        stored={name: {root: {root: ()} for root in roots} for name, roots in asked.stored.items()},
    )
    seen = system.observe(request)
    if null_keys is not None:
        copies = (tree for roots in seen.stored.values() for tree in roots.values() if tree)
        trees = (*seen.registry.values(), *copies)
        null_keys[:] = [key for tree in trees for key, values in tree.items() if values is None]
    nodes = _by_folded_name(seen.registry)
    resources = _by_folded_name(seen.stored)
    registry = {
        node: _completed(nodes[fold(node)], keys, "Software")
        for node, keys in asked.registry.items()
        if fold(node) in nodes
    }
    stored = {
        name: _completed_copies(resources[fold(name)], roots)
        for name, roots in asked.stored.items()
        if fold(name) in resources
    }
    return replace(seen, registry=registry, stored=stored)


class _Outline(NamedTuple):
    """The requested keys that are below no other, and the spelling of each key from there down."""

    tops: tuple[str, ...]
    spellings: Mapping[Folded, str]


@lru_cache(maxsize=256)
def _outline(keys: tuple[str, ...]) -> _Outline:
    spellings = {fold(key): key for key in keys}
    tops = []
    for key in keys:
        is_below_another = False
        for ancestor in _ancestors(key):
            is_below_another |= fold(ancestor) in spellings
            if is_below_another:
                spellings.setdefault(fold(ancestor), ancestor)
        if not is_below_another:
            tops.append(key)
    return _Outline(tuple(tops), spellings)


@lru_cache(maxsize=4096)
def _ancestors(key: str) -> tuple[str, ...]:
    """Return the keys above a key, the topmost first."""
    return tuple(key[:end] for end, character in enumerate(key) if character == SEPARATOR)


def _completed_copies(
    answer: Mapping[str, ObservedTree | None], roots: Mapping[str, NamedValues]
) -> dict[str, ObservedTree | None]:
    copies = _by_folded_name(answer)
    completed = {}
    for root, keys in roots.items():
        if fold(root) in copies:
            copy = copies[fold(root)]
            completed[root] = None if copy is None else _completed(copy, {root: (), **keys}, root)
    return completed


def _completed(answer: ObservedTree, asked: NamedValues, prefix: str) -> ObservedTree:
    """Return the trees of a node or a copy, whose keys must all be full paths with a prefix."""
    tops, spellings = _outline(tuple(asked))
    found = _by_folded_name(answer)
    for existing in [key for key, values in found.items() if values is not None]:
        for ancestor in _ancestors(existing):
            if found.setdefault(Folded(ancestor), {}) is None and ancestor in spellings:
                key = quoted(spellings[Folded(ancestor)])
                _reject(f"the key {key} is null, but the answer has a subkey of it", _NULL_ADVICE)
    tree = {
        key: _completed_key(found.get(folded), asked.get(key, ()))
        for folded, key in spellings.items()
        # An absent key has no subkeys, so the oracle need not compare those.
        if folded.rpartition(SEPARATOR)[0] in found or key in tops
    }
    for key, values in answer.items():
        if fold(key) in spellings:
            continue
        # Any other key is dropped, so that no report has data from outside the test keys.
        if any(is_under(top, key) for top in tops):
            tree[valid_stray_key(key)] = values
        elif not (is_under(prefix, key) or is_under(key, prefix)):
            _reject(
                f"the key {quoted(key)} is not below a requested key, such as {quoted(tops[0])}",
                "give each key its full path, starting with the requested key",
            )
    return tree


def valid_stray_key(key: str) -> str:
    r"""Spell a key that no test has named so that a trace can hold it.

    A tool that garbles a name creates such keys. They violate a rule, and are no wrong answer.

    >>> print(valid_stray_key("Software\\a\0"))
    Software\a<U+0>
    """
    spelled = CONTROL_CHARACTER.sub(lambda match: f"<U+{ord(match[0]):X}>", key)
    return SEPARATOR.join(name[:MAX_KEY_NAME_LENGTH] for name in spelled.split(SEPARATOR))


def _completed_key(values: ObservedKey, names: Iterable[str]) -> ObservedKey:
    if values is None:
        return None
    others = _by_folded_name(values)
    named = {name: others.pop(fold(name), None) for name in names}
    if others:
        named.update((name, value) for name, value in values.items() if fold(name) in others)
    return named


def _by_folded_name[T](named: Mapping[str, T]) -> dict[Folded, T]:
    folded = {}
    for name, item in named.items():
        if fold(name) in folded:
            _reject(f"duplicate name {quoted(name)}", "return each name once; names ignore case")
        folded[fold(name)] = item
    return folded


def _reject(detail: str, advice: str) -> NoReturn:
    raise SystemFault(Fault(FaultKind.WRONG_ANSWER, "observe", detail, advice))
