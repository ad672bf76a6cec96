r"""Find key container names that differ but may refer to the same container.

`1\\MyKey` omits the provider, so it uses the default provider of its type. The analysis assumes the
documented default, and treats the names with and without that provider as one container. A machine
can be configured with another default, so it is unknown whether `1\Some Provider\MyKey` is the same
container (A20).

Windows' software RSA providers keep their containers in one folder, and Microsoft's own code opens
a container of one under another. The DSS providers have one folder too. So one name under two of
them is probably one container, although no document says so.

The provider and the container name identify a key (win32 wincrypt/CryptAcquireContextW), and
PowerShell can print a blank type. So a type alone keeps no pair apart.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from itertools import combinations, product
from typing import Final, NamedTuple

from clusckpt.design.collisions.overlaps import Overlap
from clusckpt.design.collisions.pairs import ONE_KEY_FOLDER, PROVIDER_LEFT_OUT, TWO_TYPES
from clusckpt.design.collisions.roots import CheckpointedRoot, checkpointed_root
from clusckpt_model.containers import DEFAULT_PROVIDERS, TYPE_NOT_SHOWN
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_spec.formats.cluster import Cluster

RSA_PROVIDER: Final = (
    r"(?:(?:1|12|24)\\|[0-9]++\\MICROSOFT (?:(?:BASE|ENHANCED) CRYPTOGRAPHIC PROVIDER V1\.0|"
    r"(?:STRONG|RSA SCHANNEL|ENHANCED RSA AND AES) CRYPTOGRAPHIC PROVIDER(?: \(PROTOTYPE\))?))"
)
"""The start of a folded root, which omits a default provider. A smart card keeps its own keys."""

_FOLDERS: Final = re.compile(
    rf"(?P<rsa>{RSA_PROVIDER})|(?P<dss>(?:3|13|18)\\|[0-9]++\\MICROSOFT (?:BASE DSS|DH SCHANNEL|"
    r"(?:BASE|ENHANCED) DSS AND DIFFIE-HELLMAN) CRYPTOGRAPHIC PROVIDER)"
)
_DEFAULTS: Final = {str(number): fold(name) for number, name in DEFAULT_PROVIDERS.items()}


class Provider(NamedTuple):
    """The type of a container without leading zeros, and its folded provider name, if given."""

    type: str
    name: str

    @property
    def resolved(self) -> str:
        """The name, or else that of the documented default, if the type has one."""
        return self.name or _DEFAULTS.get(self.type, "")

    @property
    def folder(self) -> str | None:
        """The family of Windows providers that share a folder, if it is in one."""
        match = _FOLDERS.fullmatch(SEPARATOR.join(self))
        return match and match.lastgroup

    def is_same(self, other: Provider) -> bool:
        """Return whether the model takes two providers for one."""
        return (self.type, self.resolved) == (other.type, other.resolved)

    def why_maybe_same(self, other: Provider) -> str:
        """Return why one name under two providers may be one container, or an empty string."""
        if self.is_same(other):
            return ""
        has_default = not (self.name and other.name)
        if self.type == other.type and has_default:
            return PROVIDER_LEFT_OUT
        if self.folder and self.folder == other.folder:
            return ONE_KEY_FOLDER
        has_unknown_type = str(TYPE_NOT_SHOWN) in {self.type, other.type}
        has_one_name = self.resolved and self.resolved == other.resolved
        return TWO_TYPES if has_one_name or (has_unknown_type and has_default) else ""


def split_container(given: str) -> tuple[Provider, Folded]:
    r"""Return the provider and the folded name of a container (A21).

    >>> split_container(r"01\\MyKey")
    (Provider(type='1', name=''), 'MYKEY')
    """
    number, _, rest = fold(given).partition(SEPARATOR)
    provider, _, name = rest.partition(SEPARATOR)
    return Provider(number.lstrip("0") or "0", provider), Folded(name)


def possibly_same_containers(cluster: Cluster) -> Iterator[tuple[Overlap, str]]:
    """Yield each pair of two resources' containers that may be one, with the reason."""
    by_name: dict[Folded, dict[Provider, dict[str, CheckpointedRoot]]] = defaultdict(dict)
    for resource in cluster.resources:
        for given in resource.crypto_checkpoints:
            provider, name = split_container(given)
            holders = by_name[name].setdefault(provider, {})
            holders.setdefault(resource.name, checkpointed_root(resource, given))
    for by_provider in by_name.values():
        # A resource can list a container both with and without its default provider.
        seen = set()
        for first, second in _candidates(by_provider):
            if reason := first.why_maybe_same(second):
                for pair in product(by_provider[first].values(), by_provider[second].values()):
                    roots = frozenset((entry.resource, entry.root) for entry in pair)
                    if pair[0].resource != pair[1].resource and roots not in seen:
                        seen.add(roots)
                        yield pair, reason


def _candidates(providers: Collection[Provider]) -> Iterator[tuple[Provider, Provider]]:
    """Yield the pairs that may be one provider, without comparing every two of other vendors."""
    if len(providers) <= 1:
        return
    nameless = [provider for provider in providers if not provider.name]
    named = sorted((provider for provider in providers if provider.name), key=lambda p: p.name)
    yield from combinations(nameless, 2)
    yield from product(nameless, named)
    alike = defaultdict(list)
    for provider in named:
        alike["name", provider.name].append(provider)
        if provider.folder:
            alike["folder", provider.folder].append(provider)
    for similar in alike.values():
        yield from combinations(similar, 2)
