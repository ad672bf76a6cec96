"""Gallery cases based on the reference model: planted bugs, valid variants and other choices.

An implementation that resolves an ambiguity differently from the selected reading violates that
reading, unless the reading leaves the choice open; then it is a valid variant.

A bug is visible only as a wrong status, state, tree, copy or list, and the oracle names the rule
that last determined that item. A case therefore lists the other rules that a correct verdict may
name. Each entry was checked against the program that reveals the bug.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from clusckpt.testkit.gallery.case import UNOBSERVABLE_BUGS, GalleryCase
from clusckpt.testkit.planted import GALLERY, VALID_VARIANTS, PlantedBug, ValidVariant
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.names import fold
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent, RestoreCheckpoint
from clusckpt_spec.formats.gallery import Kind
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID

_R = RuleID
_RESTORED = "the observed tree or container differs from what a restore would leave"
_VIEW = "the add takes its initial copy from the wrong tree"

ALSO_BROKEN: Final[Mapping[str, Mapping[RuleID, str]]] = frozendict(
    {
        "lose checkpoints in a backup": {
            _R.RESTORE_BEFORE_ONLINE: "an online after the database restore finds no copy",
            _R.RESTORE_DATABASE: "the stored copies are wrong after the backup is restored",
        },
        "one copy for a key name": {
            _R.KB_CAPTURE_AT_ADD: "the other resource's initial copy is overwritten",
            _R.OFFLINE_OVERWRITTEN: "the copy of the other, offline resource changes",
        },
        "merge instead of replace": {_R.RESTORE_BEFORE_ONLINE: _RESTORED},
        "copy an empty tree when the root is gone": {
            _R.RESTORE_BEFORE_ONLINE: "the next restore uses the empty copy, not the good one",
        },
        "keep the container that is there": {_R.RESTORE_BEFORE_ONLINE: _RESTORED},
        "restore after online": {
            _R.CAPTURE_ONLINE: "a tree that is restored late is captured while still incomplete",
        },
        "restart without restore": {_R.RESTORE_BEFORE_ONLINE: _RESTORED},
        "rely on the save at offline": {
            _R.CAPTURE_ONLINE: (
                "Microsoft's Checkpointing page and KB174070 state the same rule; the report "
                "cites the former"
            ),
        },
        "case-sensitive duplicate check": {
            _R.ADD_REGISTRY: "the add code returns success for a root that is already listed",
        },
        "ignore the 32-bit view": {_R.KB_CAPTURE_AT_ADD: _VIEW},
        "take the 64-bit view for the 32-bit one": {_R.KB_CAPTURE_AT_ADD: _VIEW},
        "list what failed to be added": {
            _R.GET_CRYPTO: "no control code added the entry, so the list code is blamed",
        },
        "leave the copy of a deleted crypto checkpoint": {
            _R.IN_BACKUP: "the copy appears as an extra file in a backup",
        },
        "keep a deleted crypto checkpoint on the list": {
            _R.GET_CRYPTO: "the list should be empty, so the list code is blamed",
        },
        "restore lists without copies": {
            _R.RESTORE_BEFORE_ONLINE: "the next online restores the wrong copy",
        },
        "capture on a full quorum": {
            _R.OFFLINE_OVERWRITTEN: "this rule reports stored copies that no rule accounts for",
        },
        "leave the save at offline to the timer": {
            _R.RESTORE_BEFORE_ONLINE: "after a move, the new node lacks the unsaved changes",
        },
        "no save at offline": {
            _R.RESTORE_BEFORE_ONLINE: "the next online restores the older stored copy",
        },
        "survive a failed restore against the MUST": {
            _R.OFFLINE_OVERWRITTEN: "the resource is online with an offline edit still in place",
            _R.ONLINE_STATES: "the request returns success immediately, which is not allowed here",
        },
        "come online without a copy": {
            _R.ONLINE_STATES: "the request returns success immediately, which is not allowed here",
        },
        "restore half-way over an open key": {
            _R.OFFLINE_OVERWRITTEN: "part of an offline edit is overwritten",
            _R.RESTORE_BEFORE_ONLINE: "the tree is neither the old one nor the stored copy",
        },
        "give up after the first failure": {
            _R.RESTORE_BEFORE_ONLINE: _RESTORED,
            _R.OFFLINE_OVERWRITTEN: "an offline edit survives in a restorable tree",
        },
    }
)
"""For each bug, the other rules that a verdict may name, with the reasons.

These are expected results for testing `clusckpt.oracle.blame`. The oracle never reads them.
"""


OVER_MODEL: Final = "model"


class _SlowRestores(ModelSystem):
    """A model whose DLL is faster than its restores.

    `ModelSystem` runs pending restores first, which hides that a resource does not wait for them.
    """

    def _chosen(self, state: ClusterState, event: AnyEvent) -> Outcome | None:
        if isinstance(event, RestoreCheckpoint):
            resource = state.resources[fold(event.resource)]
            if resource.state is ResourceState.ONLINE_PENDING:
                return None
        return super()._chosen(state, event)


def _system(variant: PlantedBug | ValidVariant) -> ModelSystem:
    kind = _SlowRestores if variant.name == "restore after online" else ModelSystem
    return kind(variant.rulebook, behaviour=variant.behaviour)


def _bug(bug: PlantedBug) -> GalleryCase:
    also_broken = tuple(ALSO_BROKEN.get(bug.name, {}))
    follows = bug.rulebook.reading
    judge = bug.judged_by
    return GalleryCase(
        name=bug.name,
        kind=Kind.BUG,
        over=OVER_MODEL,
        description=bug.description,
        judged_by=judge,
        system=partial(_system, bug),
        rule=bug.rule,
        also_broken=also_broken,
        ambiguities=frozenset(each for each in AmbiguityID if follows[each] != judge[each]),
    )


def _valid_variant(variant: ValidVariant) -> GalleryCase:
    system = partial(_system, variant)
    return GalleryCase(
        variant.name, Kind.ODD, OVER_MODEL, variant.description, variant.judged_by, system
    )


MODEL_BUGS: Final = tuple(_bug(bug) for bug in GALLERY if bug.name not in UNOBSERVABLE_BUGS)
MODEL_VARIANTS: Final = tuple(map(_valid_variant, VALID_VARIANTS))


_A = AmbiguityID


def _with_choices(reading: Reading, choices: Mapping[AmbiguityID, str]) -> Reading:
    """Return a reading with some choices replaced."""
    suffix = ", ".join(f"{ambiguity} {choice}" for ambiguity, choice in choices.items())
    chosen = {**reading.choices, **choices}
    return replace(reading, name=f"{reading.name}, {suffix}", choices=chosen)


def _wrong_choice(
    ambiguity: AmbiguityID,
    choice: str,
    rule: RuleID,
    *also_broken: RuleID,
    judged_by: Reading = MSCS_PAGE,
) -> GalleryCase:
    (meaning,) = (
        option.meaning for option in AMBIGUITIES[ambiguity].choices if option.name == choice
    )
    return GalleryCase(
        f"choose {choice} for {ambiguity}",
        Kind.BUG,
        OVER_MODEL,
        f"{AMBIGUITIES[ambiguity].question} {meaning}",
        judged_by,
        partial(ModelSystem, _with_choices(judged_by, {ambiguity: choice})),
        rule,
        also_broken,
        frozenset({ambiguity}),
    )


def _other_choices(name: str, description: str, choices: Mapping[AmbiguityID, str]) -> GalleryCase:
    system = partial(ModelSystem, _with_choices(MSCS_PAGE, choices))
    chosen = frozenset(choices)
    return GalleryCase(
        name, Kind.ODD, OVER_MODEL, description, MSCS_PAGE, system, ambiguities=chosen
    )


CHOICE_BUGS: Final = (
    _wrong_choice(_A.A1, "eventual", _R.CAPTURE_ONLINE),
    _wrong_choice(_A.A1, "optional", _R.CAPTURE_ONLINE),
    _wrong_choice(_A.A2, "not-saved", _R.KB_SAVE_AT_OFFLINE, judged_by=WINDOWS_OBSERVED),
    _wrong_choice(_A.A4, "at-first-online", _R.KB_CAPTURE_AT_ADD),
    _wrong_choice(_A.A4, "on-change-only", _R.KB_CAPTURE_AT_ADD),
    _wrong_choice(_A.A5, "nothing-captured", _R.KB_CAPTURE_AT_ADD),
    _wrong_choice(_A.A6, "succeeds-empty", _R.ADD_REGISTRY, _R.ADD_REGISTRY_32BIT),
    _wrong_choice(_A.A7, "stripped", _R.ADD_REGISTRY),
    _wrong_choice(_A.A8, "normalised", _R.ADD_REGISTRY),
    _wrong_choice(_A.A8, "stored-as-given", _R.ADD_REGISTRY),
    _wrong_choice(_A.A9, "case-sensitive", _R.NAMES_CASELESS, _R.ADD_REGISTRY),
    _wrong_choice(_A.A10, "native-first-only", _R.ADD_REGISTRY_64BIT),
    _wrong_choice(_A.A11, "plain-kind-only", _R.DELETE_REGISTRY),
    _wrong_choice(_A.A12, "plain-kind-only", _R.GET_REGISTRY),
    _wrong_choice(_A.A13, "caller-view", _R.ADD_REGISTRY),
    _wrong_choice(_A.A14, "refused", _R.ADD_REGISTRY_32BIT),
    _wrong_choice(_A.A18, "single-terminator", _R.GET_REGISTRY),
    _wrong_choice(_A.A20, "same-checkpoint", _R.ADD_CRYPTO),
    _wrong_choice(_A.A21, "first-two-separators", _R.ADD_CRYPTO),
    _wrong_choice(_A.A22, "refused", _R.ADD_REGISTRY),
    _wrong_choice(_A.A23, "refused", _R.ADD_REGISTRY),
    _wrong_choice(_A.A24, "not-recaptured", _R.CAPTURE_ONLINE),
    _wrong_choice(_A.A25, "logged-and-survived", _R.RESTORE_BEFORE_ONLINE, _R.ONLINE_STATES),
    _wrong_choice(_A.A27, "fatal", _R.RESTORE_BEFORE_ONLINE, _R.ONLINE_STATES),
    _wrong_choice(_A.A28, "good-copy-kept", _R.CAPTURE_ONLINE, judged_by=WINDOWS_OBSERVED),
    _wrong_choice(_A.A29, "like-online", _R.OFFLINE_OVERWRITTEN),
    _wrong_choice(_A.A30, "at-move", _R.RESTORE_BEFORE_ONLINE),
    _wrong_choice(_A.A31, "eager", _R.RESTORE_BEFORE_ONLINE),
    _wrong_choice(_A.A32, "registry-removed", _R.DELETED_WITH_RESOURCE, _R.RESTORE_BEFORE_ONLINE),
    _wrong_choice(_A.A33, "kept-until-offline", _R.DELETE_REGISTRY),
    _wrong_choice(_A.A35, "all-cpt", _R.IN_BACKUP),
    _wrong_choice(_A.A36, "registry-only", _R.IN_BACKUP),
    _wrong_choice(_A.A37, "all-may-be-waived", _R.ADD_REGISTRY, _R.DELETE_REGISTRY),
    _wrong_choice(_A.A41, "listed-without-copy", _R.ADD_REGISTRY, _R.GET_REGISTRY),
    _wrong_choice(_A.A43, "before-2008", _R.ADD_REGISTRY_64BIT, _R.ADD_REGISTRY_32BIT),
)
"""Cases that differ from their reading in one observable choice."""

CHOICE_VARIANTS: Final = (
    replace(
        _other_choices(
            "choose saved for A2",
            (
                "Every checkpoint is saved at offline, which Microsoft's Checkpointing page "
                "neither requires nor forbids."
            ),
            {_A.A2: "saved"},
        ),
        ambiguities=frozenset(),  # not every choice is allowed: other readings ask for the save
    ),
    _other_choices(
        "choose monitored for A39",
        "New keys in a container are captured while online, which no document forbids.",
        {_A.A39: "monitored"},
    ),
    _other_choices(
        "lists in the order of the adds, and nothing in no bytes",
        (
            "Uses the most specific behaviour wherever the documents leave lists and failures "
            "unspecified."
        ),
        {
            _A.A15: "order-of-add",
            _A.A16: "no-bytes",
            _A.A17: "success",
            _A.A19: "registry-codes",
            _A.A38: "must-refuse",
            _A.A46: "resource-failed",
        },
    ),
    _other_choices(
        "ends an empty list once, and asks for a buffer",
        (
            "An empty list is a single terminator, and a call without a buffer returns "
            "ERROR_MORE_DATA."
        ),
        {_A.A16: "one-terminator", _A.A17: "more-data"},
    ),
)
"""Cases that make choices which Microsoft's "Checkpointing" page leaves open."""
