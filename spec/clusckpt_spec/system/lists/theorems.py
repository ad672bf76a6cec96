"""Theorems about the list codes, the delete code and the extended crypto code."""

from z3 import And, If, Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.clause import Claim, theorem
from clusckpt_spec.system.lists.codes import (
    common_namespace,
    list_containers,
    list_roots,
    send_extended_crypto_code,
    unlist_root,
)
from clusckpt_spec.system.lists.state import (
    ListState,
    equals_listed_root,
    registry_entry,
    same_path,
)
from clusckpt_spec.system.terms import Term


@theorem(
    RuleID.DELETE_REGISTRY,
    RuleID.NAMES_CASELESS,
    about=unlist_root,
    when=common_namespace,
    r="resource",
    p="key",
)
def deletion_goes_by_equal_paths(
    s: ListState, t: ListState, resource: Term, path: Term, r: Term, p: Term
) -> Claim:
    """The delete code removes exactly the entries that compare equal to the path, in any view."""
    gone = And(r == resource, same_path(s, p, path))
    kept = registry_entry(t, r, p) == And(registry_entry(s, r, p), Not(gone))
    return Claim({}, And(equals_listed_root(s, resource, path), kept))


@theorem(RuleID.GET_REGISTRY, about=list_roots, when=common_namespace, r="resource", p="key")
def answer_is_what_stands(s: ListState, t: ListState, resource: Term, r: Term, p: Term) -> Claim:
    """The list code returns exactly the paths that were added and not since deleted (A12)."""
    stands = s.standing(resource, p)
    if not s.reading.lists_every_view:
        stands = And(stands, s.entry_plain(resource, p))
    answered = t.answered(r, p) == If(r == resource, stands, s.answered(r, p))
    return Claim({}, And(s.present(resource), answered))


@theorem(RuleID.GET_CRYPTO, about=list_containers, r="resource", p="key")
def answer_has_the_containers(
    s: ListState, t: ListState, resource: Term, r: Term, p: Term
) -> Claim:
    """The crypto list code returns exactly the listed containers; other results are unchanged."""
    shown = If(r == resource, s.entry_crypto(r, p), s.answered_crypto(r, p))
    return Claim({}, And(s.present(resource), t.answered_crypto(r, p) == shown))


@theorem(RuleID.ADD_CRYPTO_EX, about=send_extended_crypto_code, r="resource", p="key")
def extended_code_lists_nothing(
    s: ListState, t: ListState, resource: Term, name: Term, r: Term, p: Term
) -> Claim:
    """The extended crypto code requires an existing resource and changes no checkpoint list."""
    roots = registry_entry(t, r, p) == registry_entry(s, r, p)
    same = And(roots, t.entry_crypto(r, p) == s.entry_crypto(r, p))
    return Claim({}, And(s.present(resource), same))


LIST_THEOREMS = (
    deletion_goes_by_equal_paths,
    answer_is_what_stands,
    answer_has_the_containers,
    extended_code_lists_nothing,
)
"""All theorems of the `lists` system."""
