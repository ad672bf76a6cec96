"""Named predicates for the choices of a reading, such as `reading.captures_immediately`.

Each is checked against the ambiguity register at import, so a misspelt choice cannot be silently
false. spec/reference/ambiguities.md has the questions and their sources.
"""

from abc import ABC, abstractmethod

from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID


class _Chooses:
    """A read-only attribute that is true if the reading makes one particular choice."""

    def __init__(self, ambiguity: AmbiguityID, choice: str) -> None:
        if choice not in {known.name for known in AMBIGUITIES[ambiguity].choices}:
            message = f"{ambiguity} has no choice {choice!r}"
            raise ValueError(message)
        self._ambiguity = ambiguity
        self._choice = choice

    def __get__(self, reading: ChoicePredicates | None, _owner: type) -> bool:
        if reading is None:
            message = "a predicate needs a reading, not the class"
            raise AttributeError(message)
        return reading[self._ambiguity] == self._choice


class ChoicePredicates(ABC):
    """The base class of `Reading`."""

    __slots__ = ()

    @abstractmethod
    def __getitem__(self, ambiguity: AmbiguityID) -> str:
        """Return the name of the choice made for an ambiguity."""

    captures_immediately = _Chooses(AmbiguityID.A1, "immediate")
    captures_eventually = _Chooses(AmbiguityID.A1, "eventual")
    may_skip_capture = _Chooses(AmbiguityID.A1, "optional")
    saves_at_offline = _Chooses(AmbiguityID.A2, "saved")
    overwrites_pending_changes = _Chooses(AmbiguityID.A3, "overwritten")
    captures_pending_changes = _Chooses(AmbiguityID.A3, "captured")
    may_capture_pending_changes = _Chooses(AmbiguityID.A3, "either")
    captures_at_add = _Chooses(AmbiguityID.A4, "at-add")
    captures_at_first_online = _Chooses(AmbiguityID.A4, "at-first-online")
    offline_add_captures_nothing = _Chooses(AmbiguityID.A5, "nothing-captured")
    add_requires_existing_key = _Chooses(AmbiguityID.A6, "fails")
    add_accepts_missing_key = _Chooses(AmbiguityID.A6, "succeeds-empty")
    strips_leading_backslash = _Chooses(AmbiguityID.A7, "stripped")
    keeps_malformed_paths = _Chooses(AmbiguityID.A8, "stored-as-given")
    normalises_malformed_paths = _Chooses(AmbiguityID.A8, "normalised")
    ignores_path_case = _Chooses(AmbiguityID.A9, "case-insensitive")
    views_share_one_list = _Chooses(AmbiguityID.A10, "common-namespace")
    allows_path_in_both_views = _Chooses(AmbiguityID.A10, "native-first-only")
    deletes_in_every_view = _Chooses(AmbiguityID.A11, "all-three-kinds")
    deletes_in_native_view_only = _Chooses(AmbiguityID.A11, "plain-kind-only")
    lists_every_view = _Chooses(AmbiguityID.A12, "union-of-kinds")
    adds_in_caller_view = _Chooses(AmbiguityID.A13, "caller-view")
    refuses_32bit_code_on_x86 = _Chooses(AmbiguityID.A14, "refused")
    lists_in_any_order = _Chooses(AmbiguityID.A15, "unordered")
    containers_use_registry_errors = _Chooses(AmbiguityID.A19, "registry-codes")
    default_provider_is_distinct = _Chooses(AmbiguityID.A20, "distinct")
    allows_backslash_in_container = _Chooses(AmbiguityID.A21, "first-two-separators")
    refuses_nested_roots = _Chooses(AmbiguityID.A22, "refused")
    refuses_shared_roots = _Chooses(AmbiguityID.A23, "refused")
    restore_triggers_capture = _Chooses(AmbiguityID.A24, "recaptured")
    restore_never_triggers_capture = _Chooses(AmbiguityID.A24, "not-recaptured")
    restore_may_trigger_capture = _Chooses(AmbiguityID.A24, "either")
    failed_restore_is_fatal = _Chooses(AmbiguityID.A25, "fatal")
    failed_restore_is_survived = _Chooses(AmbiguityID.A25, "logged-and-survived")
    restores_all_or_nothing = _Chooses(AmbiguityID.A26, "all-or-nothing")
    missing_copy_is_fatal = _Chooses(AmbiguityID.A27, "fatal")
    keeps_copy_after_failed_restore = _Chooses(AmbiguityID.A28, "good-copy-kept")
    captures_while_failed = _Chooses(AmbiguityID.A29, "like-online")
    restores_at_move = _Chooses(AmbiguityID.A30, "at-move")
    replicates_eagerly = _Chooses(AmbiguityID.A31, "eager")
    deletion_removes_keys = _Chooses(AmbiguityID.A32, "registry-removed")
    keeps_copy_until_offline = _Chooses(AmbiguityID.A33, "kept-until-offline")
    backs_up_containers = _Chooses(AmbiguityID.A36, "both-kinds")
    may_waive_access_check = _Chooses(AmbiguityID.A37, "all-may-be-waived")
    refuses_when_read_only = _Chooses(AmbiguityID.A38, "must-refuse")
    monitors_containers = _Chooses(AmbiguityID.A39, "monitored")
    ignores_container_changes = _Chooses(AmbiguityID.A39, "not-monitored")
    failed_add_stays_listed = _Chooses(AmbiguityID.A41, "listed-without-copy")
    failed_add_changes_nothing = _Chooses(AmbiguityID.A41, "list-unchanged")
    deletes_atomically = _Chooses(AmbiguityID.A42, "one-step")
    deletes_in_two_steps = _Chooses(AmbiguityID.A42, "two-steps")
    is_before_2008 = _Chooses(AmbiguityID.A43, "before-2008")
    is_since_2008 = _Chooses(AmbiguityID.A43, "since-2008")
    monitors_recreated_root = _Chooses(AmbiguityID.A45, "followed")
    ignores_recreated_root = _Chooses(AmbiguityID.A45, "not-followed")
    may_monitor_recreated_root = _Chooses(AmbiguityID.A45, "either")
    may_stop_failed_resource = _Chooses(AmbiguityID.A46, "either")
