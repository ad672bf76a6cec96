r"""Find key container names that differ but may refer to the same container.

`1\\MyKey` omits the provider, so it uses the default provider of its type. The analysis assumes the
documented default, and treats the names with and without that provider as one container. A machine
can be configured with another default, so it is unknown whether `1\Some Provider\MyKey` is the same
container (A20).

Windows' software RSA providers keep their containers in one folder, and Microsoft's own code opens
a container of one under another. The DSS providers have one folder too. So one name under two of
them is probably one container, although no document says so.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from itertools import combinations, product
from typing import Final

from clusckpt.design.collisions.overlaps import Overlap
from clusckpt.design.collisions.roots import CheckpointedRoot, Root, checkpointed_root
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats.cluster import Cluster, Resource

Entries = list[CheckpointedRoot]


RSA_PROVIDER: Final = (
    r"(?:(?:1|12|24)\\|[0-9]++\\MICROSOFT (?:(?:BASE|ENHANCED) CRYPTOGRAPHIC PROVIDER V1\.0|"
    r"(?:STRONG|RSA SCHANNEL|ENHANCED RSA AND AES) CRYPTOGRAPHIC PROVIDER(?: \(PROTOTYPE\))?))"
)
"""The start of a folded root, which omits a default provider. A smart card keeps its own keys."""

_FOLDERS: Final = re.compile(
    rf"(?:(?P<rsa>{RSA_PROVIDER})|(?:3|13|18)\\|[0-9]++\\MICROSOFT (?:BASE DSS|DH SCHANNEL|"
    r"(?:BASE|ENHANCED) DSS AND DIFFIE-HELLMAN) CRYPTOGRAPHIC PROVIDER)\\(?P<name>.+)",
    re.DOTALL,
)


def containers_in_one_folder(cluster: Cluster) -> Iterator[Overlap]:
    """Yield pairs of containers of two resources that differ only in a provider of one family."""
    alike: dict[tuple[bool, str], dict[Root, Entries]] = defaultdict(lambda: defaultdict(list))
    for resource in cluster.resources:
        for entry in {entry.root: entry for entry, _ in _distinct_containers(resource)}.values():
            if match := _FOLDERS.fullmatch(entry.root.folded[0]):
                alike[bool(match["rsa"]), match["name"]][entry.root].append(entry)
    for by_root in alike.values():
        for first, second in combinations(by_root.values(), 2):
            yield from ((a, b) for a, b in product(first, second) if a.resource != b.resource)


def possibly_same_containers(cluster: Cluster) -> Iterator[Overlap]:
    """Yield pairs of containers of two resources that differ only in an omitted provider."""
    for without, named in _group_by_type_and_key(cluster):
        for entry in without:
            for other in named:
                if other.resource != entry.resource and other.root != entry.root:
                    yield entry, other


def container_parts(root: Root) -> tuple[str, str, str]:
    r"""Split a folded container name into provider type, provider and key name (A21).

    >>> from clusckpt_model.names import fold
    >>> from clusckpt_model.state import CheckpointKind
    >>> container_parts(Root(CheckpointKind.CRYPTO, (fold(r"1\\MyKey"),)))
    ('1', '', 'MYKEY')
    """
    kind, _, rest = root.folded[0].partition(SEPARATOR)
    provider, _, key = rest.partition(SEPARATOR)
    return kind, provider, key


def _group_by_type_and_key(cluster: Cluster) -> Iterator[tuple[Entries, Entries]]:
    """Yield the containers of each type and key name, as (without provider, with provider)."""
    alike: dict[tuple[str, str], tuple[Entries, Entries]] = {}
    for resource in cluster.resources:
        for entry, names_provider in _distinct_containers(resource):
            kind, _, key = container_parts(entry.root)
            without, named = alike.setdefault((kind, key), ([], []))
            (named if names_provider else without).append(entry)
    yield from alike.values()


def _distinct_containers(resource: Resource) -> Iterator[tuple[CheckpointedRoot, bool]]:
    """Yield each distinct pair of a container and whether its name includes the provider."""
    seen: set[tuple[Root, bool]] = set()
    for given in resource.crypto_checkpoints:
        entry = checkpointed_root(resource, given)
        identity = entry.root, any(given.split(SEPARATOR)[1:2])
        if identity not in seen:
            seen.add(identity)
            yield entry, identity[1]
