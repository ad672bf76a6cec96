"""What files of the cluster add to what somebody tells: names, lists, events, and both values."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.core.names import fold, fold_path, join_path, lies_under, parse_path
from clusckpt.core.registry import canonical
from clusckpt.design.explain.diagnosis import possible
from clusckpt.design.explain.timelines import Seen
from clusckpt.design.explain.told import Names, Then, Told, completed
from clusckpt.design.review.inputs import ReviewInput
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import ExportedKey, Facts, SightingKind
from clusckpt.importers.hives.reg_writer import reg_file
from clusckpt.importers.hives.restores import Restore, differences, restores, rows
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt.importers.logs.findings import log_findings
from clusckpt_spec.formats.cluster import Cluster, Resource

MACHINE: Final = "HKEY_LOCAL_MACHINE"


@dataclass(frozen=True, slots=True)
class Comparison:
    """Every value that differs between two files; `titles` say what each of them is."""

    titles: tuple[str, str]
    rows: tuple[tuple[str, str, str, str], ...]


def with_files(told: Told, given: ReviewInput) -> Told:
    """What somebody tells, completed by what files of the cluster say.

    Logs are full of other things: an event that does not go with what is told is left out.
    """
    names = _named(told, given)
    resources = _of_group(given.cluster, names.group)
    listed = True if names.root else _is_unlisted(given.cluster, names, resources)
    known = completed(told, Told(names=names, listed=listed))
    found = completed(known, _seen(given.facts, names))
    return found if possible(found) or not possible(known) else known


def _seen(files: Iterable[Facts], names: Names) -> Told:
    """What logs tell of the saved copies of a resource, or of any if it is not known which."""
    seen = [
        one
        for facts in files
        for one in facts.sightings
        if not (names.resource and one.resource) or _same(one.resource, names.resource)
    ]
    failed = any(one.kind is SightingKind.NOT_RESTORED for one in seen)
    deleted = any(one.status == ROOT_DELETED for one in seen)
    return Told(
        lost=Seen.WRONG if failed or deleted else None,
        then=Then.FAILOVER if failed or deleted else None,
        not_put_back=failed or None,
        made_anew=(deleted and not failed) or None,
    )


def seen_in_logs(files: Iterable[Facts]) -> tuple[str, ...]:
    """What logs and events say of saved copies, each once, with what to do."""
    found = (one.meaning for facts in files for one in log_findings(facts.sightings))
    return tuple(dict.fromkeys(f"{one.sentence} {one.advice}" for one in found))


def _named(told: Told, given: ReviewInput) -> Names:
    """What things are called, as far as it is clear which are meant."""
    names, cluster = told.names, given.cluster
    exported = {join_path(one.key) for one in _live(given.facts) if one.key}
    if not names.key and len(exported) == 1:
        names = replace(names, key=exported.pop())
    saved = [one for one in restores(given.facts).compared if one.resource and one.key]
    if len(saved) == 1:
        names = completed(names, Names(resource=saved[0].resource, root=saved[0].key))
    resource, root = _holder(told.text, names, cluster.resources)
    if resource is not None:
        names = completed(names, Names(resource=resource.name, group=resource.group, root=root))
    owner = next((one.owner for one in cluster.groups if _same(one.name, names.group)), None)
    if not names.changed_on and owner and told.then is not Then.FAILOVER:
        names = replace(names, changed_on=owner)
    elif not names.other and owner and not _same(owner, names.changed_on):
        names = replace(names, other=owner)
    for known, unknown in ((names.changed_on, "other"), (names.other, "changed_on")):
        rest = [node for node in cluster.nodes if not _same(node, known)]
        if known and len(rest) == 1:
            names = completed(names, Names(**{unknown: rest[0]}))
    return names


def _holder(text: str, names: Names, resources: Sequence[Resource]) -> tuple[Resource | None, str]:
    """The resource that has the key on its list, and the key as it is listed; if it is clear."""
    meant = next((one for one in resources if _same(one.name, names.resource)), None)
    places = [
        (one, entry.key)
        for one in resources
        for entry in one.registry_checkpoints
        if (meant is None or _same(one.group, meant.group))
        and (not names.key or _covers(entry.key, names.key))
    ]
    told = [place for place in places if fold(place[0].name) in fold(text)]
    for chosen in (told, places):
        if len({fold(one.name) for one, _ in chosen}) == 1:
            return chosen[0][0], chosen[0][1] if len(chosen) == 1 else ""
    return meant, ""


def _covers(root: str, key: str) -> bool:
    above, below = (fold_path(canonical(parse_path(one))) for one in (root, key))
    return lies_under(above, below)


def _same(one: str, other: str) -> bool:
    return fold(one) == fold(other)


def _of_group(cluster: Cluster, group: str) -> Sequence[Resource]:
    return [one for one in cluster.resources if group and _same(one.group, group)]


def _is_unlisted(cluster: Cluster, names: Names, resources: Sequence[Resource]) -> bool | None:
    """False if every list is known, and none has the key; None if that is not known."""
    unknown = any("registry_checkpoints" in one.not_known for one in resources)
    known = names.key and resources and not unknown and "resources" not in cluster.not_known
    listed = (entry.key for one in resources for entry in one.registry_checkpoints)
    return False if known and not any(_covers(root, names.key) for root in listed) else None


def _live(files: Iterable[Facts]) -> Iterator[ExportedKey]:
    """The keys that were exported from a node."""
    return (one for facts in files for one in facts.keys if one.key is not None)


def comparisons(files: Iterable[Facts]) -> tuple[Comparison, ...]:
    """Hold saved copies against what nodes have, and exports of one key against each other."""
    known = [_with_saved(facts) for facts in files]
    found = [
        Comparison((f"in {one.live}", "in the saved copy"), tuple(rows(one)))
        for one in restores(known).compared
    ]
    live = list(_live(known))
    for at, one in enumerate(live):
        for other in live[at + 1 :]:
            if one.key and other.key and fold_path(one.key) == fold_path(other.key):
                apart = Restore("", join_path(one.key), "", differences(one.tree, other.tree))
                found.append(Comparison((f"in {one.file}", f"in {other.file}"), tuple(rows(apart))))
    return tuple(found)


def _with_saved(facts: Facts) -> Facts:
    """A hive that is no cluster database is taken for a saved copy, whatever its file is called."""
    keys = (
        replace(one, number=one.number or "0") if one.key is None else one for one in facts.keys
    )
    return replace(facts, keys=tuple(keys))


def saved_as_reg(given: ReviewInput, names: Names) -> bytes:
    """The saved copy as a file that `reg import` takes.

    Raises:
        UnusableInput: There is no saved copy among the files, or several, or nothing says of which
            key it is.
    """
    saved = [one for facts in given.facts for one in _with_saved(facts).keys if one.key is None]
    allowed = "one saved copy (a file such as 00000001.CPT)"
    if len(saved) != 1:
        came = f"{len(saved) or 'no'} saved copies"
        raise UnusableInput(given.files[0], None, came, allowed, "give the one that you want")
    root = next((one.key for one in restores(given.facts).compared if one.key), "")
    root = root or names.root or names.key
    if not root:
        advice = "say it with --key, as Get-ClusterCheckpoint lists it"
        came = "a saved copy that does not say of which key it is"
        raise UnusableInput(saved[0].file, None, came, allowed, advice)
    return reg_file(saved[0].tree, (MACHINE, *parse_path(root)))
