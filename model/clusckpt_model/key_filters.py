r"""Exclusion of keys from replication, which some products offer and Windows does not.

`clusckpt_spec.readings.Product` lists the excluded keys. Start with `replicated_part`, which
returns what a capture stores, and `merge_excluded`, which returns the result of a restore.

Source: Veritas RegRep agent, attribute ExcludeKeys, which documents four cases for a root `ROOT`:

| excluded key | effect |
|---|---|
| `ROOT\KEY_Y` | leaves out `ROOT\KEY_Y` and everything below it |
| `ROOT\KEY_Y\KEY_Z` | leaves out `ROOT\KEY_Y` **as well**, which is surprising but documented |
| `ROOT` | is ignored, and an error is logged |
| a key above `ROOT` | is ignored, and an error is logged |

Deeper keys are not documented. The model uses the narrowest interpretation of the second row:
the exclusion extends to the parent key and no further.
"""

from collections.abc import Iterable

from clusckpt_model.names import FoldedPath, fold_path, lies_under, parse_path
from clusckpt_model.registry.tree import EMPTY_KEY, RegistryKey, delete_key, find
from clusckpt_spec.readings import Product

__all__ = ["effective_excludes", "merge_excluded", "replicated_part"]


PARENT_EXCLUSION_DEPTH = 2
"""The minimum depth below a root at which excluding a key also excludes its parent."""


def effective_excludes(
    roots: Iterable[FoldedPath], exclude_keys: Iterable[FoldedPath]
) -> frozenset[FoldedPath]:
    """Return the top key of each excluded subtree, after applying the table above.

    Args:
        roots: The roots of the resource, folded.
        exclude_keys: The configured exclusions, folded, in any order.

    >>> from clusckpt_model.names import fold_path
    >>> root, branch, leaf = (fold_path(("R", "Y", "Z")[:size]) for size in (1, 2, 3))
    >>> sorted(effective_excludes([root], [root, leaf]))
    [('R', 'Y')]
    """
    known = frozenset(roots)
    effective: set[FoldedPath] = set()
    for key in exclude_keys:
        if not _contains_root(known, key):
            effective.add(_excluded_top(known, key))
    return frozenset(effective)


def _excluded_top(roots: frozenset[FoldedPath], key: FoldedPath) -> FoldedPath:
    """Return the top key that an exclusion removes: the parent, unless that contains a root."""
    above = key[:-1]
    deep = any(
        lies_under(root, key) and len(key) - len(root) >= PARENT_EXCLUSION_DEPTH for root in roots
    )
    return above if deep and not _contains_root(roots, above) else key


def _contains_root(roots: frozenset[FoldedPath], key: FoldedPath) -> bool:
    """Return whether a key is a root or an ancestor of a root."""
    return any(lies_under(key, root) for root in roots)


def replicated_part(
    tree: RegistryKey, root: FoldedPath, roots: Iterable[FoldedPath], product: Product
) -> RegistryKey:
    r"""Return the part of the tree under a root that the product replicates.

    Args:
        tree: The tree under the root.
        root: The root, folded.
        roots: All roots of the resource, folded. They determine which exclusions are ignored.
        product: The product's exclusion settings.

    Raises:
        InvalidPath: If a path in the product's settings is malformed.

    Source: Veritas RegRep agent, ExcludeKeys and IgnoreSubKeys.

    >>> from clusckpt_model.registry.tree import put_key, walk
    >>> tree = put_key(put_key(EMPTY_KEY, ("Kept",), EMPTY_KEY), ("Cache",), EMPTY_KEY)
    >>> root = fold_path(("Acme",))
    >>> part = replicated_part(tree, root, [root], Product(exclude_keys=("acme\\cache",)))
    >>> [path for path, _ in walk(part)]
    [(), ('KEPT',)]
    """
    if ignores_subkeys(root, product):
        return RegistryKey(tree.values, EMPTY_KEY.subkeys)
    for top in effective_excludes(roots, fold_paths(product.exclude_keys)):
        if lies_under(root, top):
            tree = delete_key(tree, top[len(root) :])
    return tree


def ignores_subkeys(root: FoldedPath, product: Product) -> bool:
    """Return whether the product replicates only the values of a root, without its subkeys."""
    return root in fold_paths(product.ignore_subkeys)


def fold_paths(paths: Iterable[str]) -> list[FoldedPath]:
    """Parse and fold the paths in a product's settings.

    Raises:
        InvalidPath: If a path is malformed.
    """
    return [fold_path(parse_path(path)) for path in paths]


def merge_excluded(
    copy: RegistryKey,
    local: RegistryKey,
    root: FoldedPath,
    roots: Iterable[FoldedPath],
    product: Product,
) -> RegistryKey:
    r"""Return the tree after a restore: the stored copy plus the local excluded keys.

    Args:
        copy: The stored copy, which contains only the replicated part.
        local: The tree under the root before the restore.
        root: The root, folded.
        roots: All roots of the resource, folded.
        product: The product's exclusion settings.

    Raises:
        InvalidPath: If a path in the product's settings is malformed.

    Source: inferred from "excluded from replication" (Veritas RegRep agent, ExcludeKeys and
    IgnoreSubKeys). If the copy lacks the parent of an excluded key, the result is not documented.
    The model creates the parent, so that the excluded key survives.

    >>> from clusckpt_model.registry.tree import put_key, walk
    >>> local = put_key(EMPTY_KEY, ("Cache", "Index"), EMPTY_KEY)
    >>> root = fold_paths(["Acme"])[0]
    >>> product = Product(exclude_keys=("Acme\\Cache",))
    >>> tree = merge_excluded(EMPTY_KEY, local, root, [root], product)
    >>> [path for path, _ in walk(tree)]
    [(), ('CACHE',), ('CACHE', 'INDEX')]
    """
    if ignores_subkeys(root, product):
        return local.with_values_of(copy)
    tree = copy
    for top in sorted(effective_excludes(roots, fold_paths(product.exclude_keys))):
        path = top[len(root) :]
        if top[: len(root)] == root and find(local, path) is not None:
            tree = _graft(tree, local, path)
    return tree


def _graft(tree: RegistryKey, local: RegistryKey, path: FoldedPath) -> RegistryKey:
    """Copy the existing subtree at `path` from `local` into `tree`, keeping the case of names."""
    if not path:
        return local
    name, below = local.subkeys[path[0]]
    name, known = tree.subkeys.get(path[0], (name, EMPTY_KEY))
    changed = _graft(known, below, path[1:])
    return RegistryKey(tree.values, tree.subkeys.insert(path[0], (name, changed)))
