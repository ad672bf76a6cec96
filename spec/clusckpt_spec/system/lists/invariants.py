"""Invariants of the checkpoint lists: no duplicate, spurious or lost entries."""

from z3 import And, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.lists.codes import common_namespace
from clusckpt_spec.system.lists.state import (
    ListState,
    native_entry,
    registry_entry,
    same_container,
    same_path,
)
from clusckpt_spec.system.terms import Term


@invariant(
    RuleID.NAMES_CASELESS,
    RuleID.ADD_REGISTRY,
    when=common_namespace,
    r="resource",
    p="key",
    q="key",
)
def no_root_is_listed_twice(s: ListState, r: Term, p: Term, q: Term) -> Claim:
    """No two paths in a resource's list compare equal (A9), even in different views."""
    return Claim(
        {
            "listed": registry_entry(s, r, p),
            "listed too": registry_entry(s, r, q),
            "equal": same_path(s, p, q),
        },
        p == q,
    )


@invariant(
    RuleID.ADD_REGISTRY_32BIT,
    RuleID.ADD_REGISTRY_64BIT,
    when=common_namespace,
    r="resource",
    p="key",
)
def one_code_for_an_entry(s: ListState, r: Term, p: Term) -> Claim:
    """A listed path was added by only one add code, because the views share a namespace."""
    plain = s.entry_plain(r, p)
    wide = s.entry_64bit(r, p)
    narrow = s.entry_32bit(r, p)
    return Claim({}, Not(Or(And(plain, wide), And(plain, narrow), And(wide, narrow))))


@invariant(RuleID.ADD_CRYPTO, RuleID.NAMES_CASELESS, r="resource", p="key", q="key")
def no_container_is_listed_twice(s: ListState, r: Term, p: Term, q: Term) -> Claim:
    """No two container names in a resource's list compare equal."""
    return Claim(
        {
            "listed": s.entry_crypto(r, p),
            "listed too": s.entry_crypto(r, q),
            "equal": same_container(s, p, q),
        },
        p == q,
    )


@invariant(
    RuleID.GET_REGISTRY,
    RuleID.DELETE_REGISTRY,
    when=common_namespace,
    r="resource",
    p="key",
)
def list_is_what_stands(s: ListState, r: Term, p: Term) -> Claim:
    """The list contains exactly the paths added and not since deleted, spelled as added."""
    return Claim({}, registry_entry(s, r, p) == s.standing(r, p))


@invariant(
    RuleID.ADD_REGISTRY_64BIT,
    RuleID.ADD_REGISTRY,
    when=common_namespace,
    r="resource",
    p="key",
    k="key",
)
def native_entry_is_for_its_path(s: ListState, r: Term, p: Term, k: Term) -> Claim:
    """A plain or 64-bit entry refers to the key at its path in the native view."""
    return Claim({"native": native_entry(s, r, p)}, s.root_of(r, p, k) == s.caseless(p, k))


@invariant(
    RuleID.ADD_REGISTRY_32BIT,
    when=common_namespace,
    r="resource",
    p="key",
    k="key",
)
def narrow_entry_is_for_its_alias(s: ListState, r: Term, p: Term, k: Term) -> Claim:
    """A 32-bit entry refers to the key at its alias in the native view."""
    return Claim({"32-bit": s.entry_32bit(r, p)}, s.root_of(r, p, k) == s.alias(p, k))


@invariant(
    RuleID.ADD_REGISTRY_32BIT,
    when=common_namespace,
    r="resource",
    x="resource",
    p="key",
    q="key",
    k="key",
)
def alias_and_path_are_for_one_key(
    s: ListState, r: Term, x: Term, p: Term, q: Term, k: Term
) -> Claim:
    """A 32-bit entry and a native entry for its alias refer to the same key."""
    return Claim(
        {
            "32-bit": s.entry_32bit(r, p),
            "native": native_entry(s, x, q),
            "alias": s.alias(p, q),
        },
        s.root_of(r, p, k) == s.root_of(x, q, k),
    )


@invariant(RuleID.DELETED_WITH_RESOURCE, r="resource", p="key")
def deleted_resource_lists_nothing(s: ListState, r: Term, p: Term) -> Claim:
    """A deleted resource has no registry or crypto checkpoint entries."""
    return Claim(
        {"deleted": Not(s.present(r))}, Not(Or(registry_entry(s, r, p), s.entry_crypto(r, p)))
    )


@invariant(RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO, p="key")
def resource_types_list_nothing(s: ListState, p: Term) -> Claim:
    """A list code sent to a resource type never returns a name."""
    return Claim({}, Not(s.answered_for_type(p)))


LIST_INVARIANTS = (
    no_root_is_listed_twice,
    one_code_for_an_entry,
    no_container_is_listed_twice,
    list_is_what_stands,
    native_entry_is_for_its_path,
    narrow_entry_is_for_its_alias,
    alias_and_path_are_for_one_key,
    deleted_resource_lists_nothing,
    resource_types_list_nothing,
)
"""All invariants of the `lists` system."""
