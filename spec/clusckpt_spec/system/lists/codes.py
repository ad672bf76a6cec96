"""The control codes that add, delete and list registry and crypto checkpoints.

[MS-CMRP] 3.1.1.1.1.1: a path in the alternate registry can be checkpointed "as long as the same
path in the native registry has not already been checkpointed", and the namespace is "common to
both". One delete code and one list code serve all three add codes.

The status codes for adding a container twice and for deleting an unlisted container are not
published (A19); neither call changes anything. The requirement that a container exists and has
exportable keys is modelled in `containers`.
"""

from collections.abc import Callable

from z3 import And, BoolVal, Exists, If, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.lists.state import (
    ListState,
    equals_listed_container,
    equals_listed_root,
    native_entry,
    registry_entry,
    same_container,
    same_path,
)
from clusckpt_spec.system.symbols import Symbol, bound
from clusckpt_spec.system.terms import Term

KeyPredicate = Callable[[Term], Term]
"""The keys that a path refers to, as a predicate over native-view paths."""


def common_namespace(reading: Reading) -> bool:
    """Whether a path can be listed only once across all registry views (A10)."""
    return reading.views_share_one_list


def since_2008(reading: Reading) -> bool:
    """Whether the 32-bit and 64-bit control codes exist (A43)."""
    return not reading.is_before_2008


@action(RuleID.ADD_REGISTRY, RuleID.NAMES_CASELESS, resource="resource", path="key")
def list_root(s: ListState, resource: Term, path: Term) -> Transition:
    """The plain add code adds a native-view path that equals no listed path (A13)."""
    named = _native_keys(s, path)
    after = _with_root_keys(s, resource, path, named).updated(
        entry_plain=_with_entry(s.entry_plain, resource, path)
    )
    return Transition(guard=_can_add(s, resource, path, alternate=False), after=after)


@action(
    RuleID.ADD_REGISTRY_64BIT,
    RuleID.NAMES_CASELESS,
    when=since_2008,
    resource="resource",
    path="key",
)
def list_root_64bit(s: ListState, resource: Term, path: Term) -> Transition:
    """The 64-bit add code adds a native-view path, like the plain add code (A13)."""
    named = _native_keys(s, path)
    after = _with_root_keys(s, resource, path, named).updated(
        entry_64bit=_with_entry(s.entry_64bit, resource, path)
    )
    return Transition(guard=_can_add(s, resource, path, alternate=False), after=after)


@action(
    RuleID.ADD_REGISTRY_32BIT,
    RuleID.NAMES_CASELESS,
    when=since_2008,
    resource="resource",
    path="key",
)
def list_root_32bit(s: ListState, resource: Term, path: Term) -> Transition:
    """The 32-bit add code adds a path in the 32-bit view.

    If the host has no such view, the call acts as the plain add code or is refused (A14).
    """
    two = s.second_view(resource)

    def named(k: Term) -> Term:
        return If(two, s.alias(path, k), s.caseless(path, k))

    def here(r: Term, p: Term) -> Term:
        return And(r == resource, p == path)

    after = _with_root_keys(s, resource, path, named).updated(
        entry_32bit=lambda r, p: Or(s.entry_32bit(r, p), And(here(r, p), two)),
        entry_plain=lambda r, p: Or(s.entry_plain(r, p), And(here(r, p), Not(two))),
    )
    guard = _can_add(s, resource, path, alternate=True)
    if s.reading.refuses_32bit_code_on_x86:
        guard = And(guard, two)
    return Transition(guard=guard, after=after)


@action(RuleID.ADD_REGISTRY, RuleID.NAMES_CASELESS, resource="resource", path="key")
def refuse_listed_root(s: ListState, resource: Term, path: Term) -> Transition:
    """Adding a listed path returns ERROR_ALREADY_EXISTS (183) and changes nothing."""
    return Transition(
        guard=And(s.present(resource), equals_listed_root(s, resource, path)), after=s
    )


@action(RuleID.DELETE_REGISTRY, RuleID.NAMES_CASELESS, resource="resource", path="key")
def unlist_root(s: ListState, resource: Term, path: Term) -> Transition:
    """The delete code removes the matching entries of the kinds that it covers (A11).

    If a path can be listed once per registry view (A10), both entries are removed.
    """
    (q,) = bound(s, "key", "q")

    def kept(r: Term, p: Term) -> Term:
        return Not(And(r == resource, same_path(s, p, path)))

    def without(entry: Symbol) -> Symbol:
        return lambda r, p: And(entry(r, p), kept(r, p))

    covered = registry_entry(s, resource, q)
    after = s.updated(entry_plain=without(s.entry_plain), standing=without(s.standing))
    if s.reading.deletes_in_every_view:
        after = after.updated(
            entry_64bit=without(s.entry_64bit), entry_32bit=without(s.entry_32bit)
        )
    else:
        covered = s.entry_plain(resource, q)
    equal = Exists([q], And(covered, same_path(s, q, path)))
    return Transition(guard=And(s.present(resource), equal), after=after)


@action(RuleID.DELETE_REGISTRY, RuleID.NAMES_CASELESS, resource="resource", path="key")
def refuse_unlisted_root(s: ListState, resource: Term, path: Term) -> Transition:
    """Deleting an unlisted path returns ERROR_FILE_NOT_FOUND (2) and changes nothing."""
    absent = Not(equals_listed_root(s, resource, path))
    return Transition(guard=And(s.present(resource), absent), after=s)


@action(RuleID.GET_REGISTRY, resource="resource")
def list_roots(s: ListState, resource: Term) -> Transition:
    """The list code returns the paths as they were added, for the add codes it covers (A12).

    The result is modelled as a set, without its order (A15) or encoding.
    """
    union = s.reading.lists_every_view

    def shown(r: Term, p: Term) -> Term:
        return registry_entry(s, r, p) if union else s.entry_plain(r, p)

    after = s.updated(answered=lambda r, p: If(r == resource, shown(r, p), s.answered(r, p)))
    return Transition(guard=s.present(resource), after=after)


@action(RuleID.TYPE_GET_REGISTRY)
def list_roots_of_type(s: ListState) -> Transition:
    """The resource type code for listing roots is not supported and returns no names."""
    after = s.updated(answered_for_type=lambda _: BoolVal(False))  # noqa: FBT003 - z3's false
    return Transition(guard=BoolVal(True), after=after)  # noqa: FBT003 - the z3 constant true


def _native_keys(s: ListState, path: Term) -> KeyPredicate:
    return lambda k: s.caseless(path, k)


def _can_add(s: ListState, resource: Term, path: Term, *, alternate: bool) -> Term:
    """No listed path prevents this path from being added (A10)."""
    (q,) = bound(s, "key", "q")
    counts = registry_entry if alternate or common_namespace(s.reading) else native_entry
    equal = Exists([q], And(counts(s, resource, q), same_path(s, q, path)))
    return And(s.present(resource), Not(equal))


def _with_root_keys(s: ListState, resource: Term, path: Term, named: KeyPredicate) -> ListState:
    """Record the keys that a new entry refers to. The caller adds the entry to a list."""

    def here(r: Term, p: Term) -> Term:
        return And(r == resource, p == path)

    return s.updated(
        root_of=lambda r, p, k: If(here(r, p), named(k), s.root_of(r, p, k)),
        standing=_with_entry(s.standing, resource, path),
    )


def _with_entry(entry: Symbol, resource: Term, path: Term) -> Symbol:
    return lambda r, p: Or(entry(r, p), And(r == resource, p == path))


@action(RuleID.ADD_CRYPTO, resource="resource", name="key")
def list_container(s: ListState, resource: Term, name: Term) -> Transition:
    """The crypto add code adds a container name that equals no listed name (A9, A20)."""
    after = s.updated(
        entry_crypto=lambda r, p: Or(s.entry_crypto(r, p), And(r == resource, p == name))
    )
    return Transition(
        guard=And(s.present(resource), Not(equals_listed_container(s, resource, name))), after=after
    )


@action(RuleID.ADD_CRYPTO, resource="resource", name="key")
def refuse_listed_container(s: ListState, resource: Term, name: Term) -> Transition:
    """Adding a listed container fails with an unpublished status code and changes nothing."""
    return Transition(
        guard=And(s.present(resource), equals_listed_container(s, resource, name)), after=s
    )


@action(RuleID.ADD_CRYPTO_EX, when=since_2008, resource="resource", name="key")
def send_extended_crypto_code(s: ListState, resource: Term, name: Term) -> Transition:  # noqa: ARG001
    """The extended crypto code is documented only as "TBD" and has no known effect."""
    return Transition(guard=s.present(resource), after=s)


@action(RuleID.DELETE_CRYPTO, resource="resource", name="key")
def unlist_container(s: ListState, resource: Term, name: Term) -> Transition:
    """The crypto delete code removes the listed container with a matching name."""

    def kept(r: Term, p: Term) -> Term:
        return Not(And(r == resource, same_container(s, p, name)))

    after = s.updated(entry_crypto=lambda r, p: And(s.entry_crypto(r, p), kept(r, p)))
    return Transition(
        guard=And(s.present(resource), equals_listed_container(s, resource, name)), after=after
    )


@action(RuleID.DELETE_CRYPTO, resource="resource", name="key")
def refuse_unlisted_container(s: ListState, resource: Term, name: Term) -> Transition:
    """Deleting an unlisted container changes nothing; the status code is not published (A19)."""
    return Transition(
        guard=And(s.present(resource), Not(equals_listed_container(s, resource, name))), after=s
    )


@action(RuleID.GET_CRYPTO, resource="resource")
def list_containers(s: ListState, resource: Term) -> Transition:
    """The crypto list code returns container names as they were added, in any order (A15)."""

    def shown(r: Term, p: Term) -> Term:
        return If(r == resource, s.entry_crypto(r, p), s.answered_crypto(r, p))

    return Transition(guard=s.present(resource), after=s.updated(answered_crypto=shown))


@action(RuleID.TYPE_GET_CRYPTO)
def list_containers_of_type(s: ListState) -> Transition:
    """The resource type code for listing containers is not supported and returns no names."""
    after = s.updated(answered_for_type=lambda _: BoolVal(False))  # noqa: FBT003 - z3's false
    return Transition(guard=BoolVal(True), after=after)  # noqa: FBT003 - the z3 constant true


@action(RuleID.DELETED_WITH_RESOURCE, resource="resource")
def delete_with_lists(s: ListState, resource: Term) -> Transition:
    """A resource is deleted with both of its checkpoint lists."""

    def without(entry: Symbol) -> Symbol:
        return lambda r, p: And(entry(r, p), r != resource)

    after = s.updated(
        present=lambda r: And(s.present(r), r != resource),
        entry_plain=without(s.entry_plain),
        entry_64bit=without(s.entry_64bit),
        entry_32bit=without(s.entry_32bit),
        entry_crypto=without(s.entry_crypto),
        standing=without(s.standing),
    )
    return Transition(guard=s.present(resource), after=after)


@action(RuleID.DELETED_WITH_RESOURCE, resource="resource")
def create_without_entries(s: ListState, resource: Term) -> Transition:
    """A resource is created with empty checkpoint lists."""
    after = s.updated(present=lambda r: Or(s.present(r), r == resource))
    return Transition(guard=Not(s.present(resource)), after=after)
