"""Decide which files are designs and which are the cluster's output, and align their names."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from clusckpt.importers.facts import Facts
from clusckpt.importers.pasted_text import normalize_text
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import CheckpointKind


def is_output(facts: Facts) -> bool:
    """Return whether the cluster describes itself in a file. Logs and application keys do not."""
    describes = facts.resources or facts.groups or facts.nodes or facts.owner_lists or facts.whole
    return bool(describes) and not (facts.is_design or facts.changes)


def lists_every_resource(facts: Facts) -> bool:
    """Return whether a file is output that names all resources, so that no design has to."""
    return is_output(facts) and (facts.every_resource or facts.owner_table == "ended")


def is_listing(facts: Facts) -> bool:
    """Return whether a file is output with the registry checkpoints of every resource."""
    is_of_all = facts.is_unfiltered or facts.every_resource
    return is_output(facts) and is_of_all and _lists_checkpoints(facts)


def _lists_checkpoints(facts: Facts) -> bool:
    if CheckpointKind.REGISTRY in facts.whole:
        return True
    return facts.every_resource and all(CheckpointKind.REGISTRY in r.whole for r in facts.resources)


def with_roles(files: Mapping[str, Facts]) -> Mapping[str, Facts]:
    """Take an export in our own format for the design, if other output describes the cluster.

    The names and IDs of a design are adjusted so that its resources match those of the output.
    """
    files = _with_names_as_pasted(files)
    outputs = [facts for facts in files.values() if is_output(facts)]
    others = [facts for facts in outputs if not facts.is_native]
    is_listed = any(f.every_resource for f in others) and any(map(_lists_checkpoints, others))
    if is_listed and not any(facts.is_design for facts in files.values()):
        files = {path: replace(facts, is_design=facts.is_native) for path, facts in files.items()}
        outputs = others
    if not outputs:
        return files
    has_ids = any(entry.id and entry.name for facts in outputs for entry in facts.resources)
    return {
        path: _without_copied_ids(facts, keeps_unique=not has_ids) if facts.is_design else facts
        for path, facts in files.items()
    }


def _without_copied_ids(design: Facts, *, keeps_unique: bool) -> Facts:
    """Drop the IDs that would merge a copied or renamed resource with the one that it came from."""
    uses = Counter(entry.id for entry in design.resources)
    resources = (
        entry if not entry.id or (keeps_unique and uses[entry.id] == 1) else replace(entry, id="")
        for entry in design.resources
    )
    return replace(design, resources=tuple(resources))


def _with_names_as_pasted(files: Mapping[str, Facts]) -> Mapping[str, Facts]:
    """Let a resource or group with a no-break space in our own format match other files.

    Those are read with plain spaces, so the name would otherwise seem to be missing from them.
    """
    if len({facts.is_native for facts in files.values()}) == 1:
        return files
    written = {*_names(facts) for facts in files.values() if facts.is_native}
    pasted = {fold(n) for facts in files.values() if not facts.is_native for n in _names(facts)}
    uses = Counter(map(normalize_text, set(map(fold, written))))
    names = {}
    for name in written:
        plain = normalize_text(name)
        if plain != name and fold(plain) in pasted and uses[fold(plain)] == 1:
            names[name] = plain
    return {path: _with_names(facts, names) for path, facts in files.items()} if names else files


def _names(facts: Facts) -> Iterator[str]:
    yield from (group.name for group in facts.groups)
    yield from facts.queried_groups
    yield from (row.name for row in facts.owner_lists)
    for resource in facts.resources:
        yield from (resource.name, resource.group or "", *(resource.dependencies or ()))


def _with_names(facts: Facts, names: Mapping[str, str]) -> Facts:
    def name(written: str) -> str:
        return names.get(written, written)

    resources = (
        replace(
            resource.with_dependencies_renamed(name),
            name=name(resource.name),
            group=resource.group and name(resource.group),
        )
        for resource in facts.resources
    )
    return replace(
        facts,
        groups=tuple(replace(group, name=name(group.name)) for group in facts.groups),
        resources=tuple(resources),
        doubts=tuple(doubt._replace(resource=name(doubt.resource)) for doubt in facts.doubts),
    )


def short_name(node: str) -> Folded:
    """Return a node name without its domain."""
    return fold(node.partition(".")[0])


def with_one_name_per_node(files: Mapping[str, Facts]) -> Mapping[str, Facts]:
    """Give a node one name if one file has `N1` and another `N1.corp.example`.

    They stay two nodes if one file has both, or if two full names have that short name. The name in
    the output is kept, because a repair script compares it with the cluster.
    """
    if len(files) == 1:
        return files
    spellings: dict[Folded, dict[Folded, str]] = defaultdict(dict)
    distinct: set[Folded] = set()
    for facts in sorted(files.values(), key=lambda facts: (facts.is_design, facts.nodes is None)):
        own = {fold(node): node for node in dict.fromkeys(_named_nodes(facts))}
        counts = Counter(map(short_name, own))
        distinct.update(short for short, count in counts.items() if count > 1)
        for folded, node in own.items():
            spellings[short_name(node)].setdefault(folded, node)
    names: dict[Folded, str] = {}
    for short, spelled in spellings.items():
        kept, *others = spelled.values()
        if len(others) == 1 and short in spelled and short not in distinct:
            names[fold(others[0])] = kept
    if not names:
        return files
    return {path: _with_node_names(facts, names) for path, facts in files.items()}


def computer_names(nodes: Collection[str], files: Iterable[Facts]) -> dict[Folded, str]:
    """Map each full name of a node to the short one that a script will find on the cluster.

    A name stays if the cluster's output has full names too, or if the short one is ambiguous.
    """
    if any("." in node for facts in files if is_output(facts) for node in _named_nodes(facts)):
        return {}
    counts = Counter(map(short_name, nodes))
    unique = (node for node in nodes if "." in node and counts[short_name(node)] == 1)
    return {fold(node): node.partition(".")[0] for node in unique}


def _named_nodes(facts: Facts) -> Iterator[str]:
    yield from facts.nodes or ()
    for group in facts.groups:
        yield from filter(None, (group.owner, *(group.preferred_owners or ())))
    for resource in facts.resources:
        yield from resource.possible_owners or ()
    for row in facts.owner_lists:
        yield from row.nodes


def _with_node_names(facts: Facts, names: Mapping[Folded, str]) -> Facts:
    def name(node: str) -> str:
        return names.get(fold(node), node)

    def each(nodes: Iterable[str] | None) -> tuple[str, ...] | None:
        return None if nodes is None else tuple(map(name, nodes))

    groups = (
        replace(g, owner=g.owner and name(g.owner), preferred_owners=each(g.preferred_owners))
        for g in facts.groups
    )
    resources = (replace(r, possible_owners=each(r.possible_owners)) for r in facts.resources)
    return replace(
        facts,
        nodes=each(facts.nodes),
        groups=tuple(groups),
        resources=tuple(resources),
        owner_lists=tuple(replace(row, nodes=each(row.nodes) or ()) for row in facts.owner_lists),
        registries=tuple(replace(entry, node=name(entry.node)) for entry in facts.registries),
    )
