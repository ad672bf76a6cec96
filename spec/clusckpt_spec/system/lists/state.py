r"""State variables of the `lists` system: names, kinds of entry and list results.

In this system a key is a name as spelled: the path of a root, or `Type\Name\Key` for a key
container. Two spellings are two keys. The rigid symbols `caseless`, `alias` and `one_container`
define which spellings refer to the same thing. Invalid names (A7, A8, A21) are not modelled.
Neither are nodes, because every active owner returns the same result.
"""

from dataclasses import dataclass

from z3 import And, Exists, Or

from clusckpt_spec.system.symbols import Role, Symbol, Symbols, bound, symbol
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class ListState(Symbols):
    """The checkpoint lists of every resource, and the last result of each list code."""

    caseless: Symbol = symbol(
        Role.RIGID, "key key -> bool", "caseless(p, k): names p and k differ at most in case"
    )
    alias: Symbol = symbol(
        Role.RIGID,
        "key key -> bool",
        "alias(p, k): native path k is the key that p refers to in the 32-bit view, as "
        r"Software\Wow6432Node\X is for Software\X; a path shared by both views is its own alias",
    )
    one_container: Symbol = symbol(
        Role.RIGID,
        "key key -> bool",
        "one_container(p, k): p and k refer to the same key container; they differ only in case "
        "or in whether they spell out the default provider",
    )
    second_view: Symbol = symbol(
        Role.RIGID,
        "resource -> bool",
        "second_view(r): the host of r has a 32-bit registry view as well as the native one",
    )

    present: Symbol = symbol(
        Role.PROPER, "resource -> bool", "present(r): r has been created and not deleted"
    )
    entry_plain: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "entry_plain(r, p): path p is in r's list and was added with the plain code",
    )
    entry_64bit: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "entry_64bit(r, p): path p is in r's list and was added with the 64-bit code",
    )
    entry_32bit: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "entry_32bit(r, p): path p is in r's list and was added in the 32-bit view",
    )
    entry_crypto: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "entry_crypto(r, p): a key container is in r's list under the name p",
    )
    root_of: Symbol = symbol(
        Role.PROPER,
        "resource key key -> bool",
        "root_of(r, p, k): entry p of r, while it is listed, refers to the key at native path k",
    )

    standing: Symbol = symbol(
        Role.HISTORY,
        "resource key -> bool",
        "standing(r, p): path p was added for r, and neither it nor r has been deleted since",
    )
    answered: Symbol = symbol(
        Role.HISTORY,
        "resource key -> bool",
        "answered(r, p): path p was in the last result of listing the roots of r",
    )
    answered_crypto: Symbol = symbol(
        Role.HISTORY,
        "resource key -> bool",
        "answered_crypto(r, p): p was in the last result of listing the containers of r",
    )
    answered_for_type: Symbol = symbol(
        Role.HISTORY,
        "key -> bool",
        "answered_for_type(p): p was in the last result of a list code for a resource type",
    )


def native_entry(s: ListState, r: Term, p: Term) -> Term:
    """Path `p` is in the list of `r`, in the native view."""
    return Or(s.entry_plain(r, p), s.entry_64bit(r, p))


def registry_entry(s: ListState, r: Term, p: Term) -> Term:
    """Path `p` is in the list of `r`, in any view."""
    return Or(s.entry_plain(r, p), s.entry_64bit(r, p), s.entry_32bit(r, p))


def same_path(s: ListState, p: Term, q: Term) -> Term:
    """Two paths compare equal (A9)."""
    return s.caseless(p, q) if s.reading.ignores_path_case else p == q


def same_container(s: ListState, p: Term, q: Term) -> Term:
    """Two container names compare equal, as strings or by the container they refer to (A20)."""
    return same_path(s, p, q) if s.reading.default_provider_is_distinct else s.one_container(p, q)


def equals_listed_root(s: ListState, r: Term, p: Term) -> Term:
    """A path in the list of `r`, in any view, compares equal to `p`."""
    (q,) = bound(s, "key", "q")
    return Exists([q], And(registry_entry(s, r, q), same_path(s, q, p)))


def equals_listed_container(s: ListState, r: Term, p: Term) -> Term:
    """A container name in the list of `r` compares equal to `p`."""
    (q,) = bound(s, "key", "q")
    return Exists([q], And(s.entry_crypto(r, q), same_container(s, q, p)))
