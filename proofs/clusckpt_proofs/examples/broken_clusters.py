"""Broken clusters: each changes a few actions of `mscs-page`, and has a run that shows the fault.

`rule_checks` executes them, to show what the formulas of the page exclude.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Final

from z3 import And, BoolVal, If, Or

from clusckpt_proofs.examples.witness_run import Schedule
from clusckpt_spec.system import symbols
from clusckpt_spec.system.clause import Transition
from clusckpt_spec.system.state import NEVER, pending

N1, N2 = R1, R2 = range(2)
KEY, SUBKEY, OTHER_KEY = range(3)
ABSENT, EMPTY, OLD, NEW = range(4)

Change = Callable[..., Transition]
"""Takes the real transition, the state and the action's arguments; returns the broken one."""


def keeps(*names: str) -> Change:
    """The action leaves these symbols as they were."""
    return lambda step, s, *_: replace(
        step, after=step.after.updated(**{name: getattr(s, name) for name in names})
    )


def sets(**values: Callable[..., Any]) -> Change:
    """The action sets these symbols. Each function takes both states, and the symbol's own."""
    return lambda step, s, *_: replace(
        step,
        after=step.after.updated(
            **{name: partial(value, s, step.after) for name, value in values.items()}
        ),
    )


def unguarded(step: Transition, *_: object) -> Transition:
    """The action is always enabled."""
    return replace(step, guard=BoolVal(val=True))


def start(resource: int) -> Schedule:
    """Return the steps that bring a resource online with its root `KEY`."""
    return (
        ("begin_online", (resource,)),
        ("restore", (resource, KEY)),
        ("complete_online", (resource,)),
    )


ADDED: Final[Schedule] = (("write", (N1, KEY, OLD)), ("add_checkpoint", (R1, KEY)))
ONLINE: Final[Schedule] = (*ADDED, *start(R1))
EDITED: Final[Schedule] = (*ADDED, ("write", (N1, KEY, NEW)))
WRITTEN: Final[Schedule] = (*ONLINE, ("write", (N1, KEY, NEW)))
STOPPED: Final[Schedule] = (*WRITTEN, ("capture", (R1, KEY)), ("fail", (R1,)))
_MOVED: Final[Schedule] = (*ADDED, ("move", (R1, N2)))
_SECOND_INSTANCE: Final[Schedule] = (
    ("move", (R2, N2)),
    ("write", (N2, KEY, NEW)),
    ("add_checkpoint", (R2, KEY)),
    ("move", (R2, N1)),
)
INSTANCES: Final[Schedule] = (*ONLINE, *_SECOND_INSTANCE, *start(R2))
DATABASE_RESTORE: Final[Schedule] = (("crash", (N2,)), ("restore_database", (N1,)))
MOVED_WITHOUT_A_COPY: Final[Schedule] = (("move", (R1, N2)), *start(R1)[::2])
_CODE: Final[Schedule] = (("call_entry_point", (R1,)), ("issue_checkpoint_code", (R1, R1)))


@dataclass(frozen=True)
class BrokenCluster:
    """The number of the formula that a cluster breaks, how it does, and a run that shows it."""

    number: int
    name: str
    changes: Mapping[str, Change]
    schedule: Schedule


BROKEN_CLUSTERS: Final = (
    BrokenCluster(1, "never_captures", {"write": keeps("copy")}, WRITTEN),
    BrokenCluster(
        1,
        "captures_no_subkeys",
        {"write": sets(copy=lambda s, t, r, p, k: If(k == p, t.copy(r, p, k), s.copy(r, p, k)))},
        (*ONLINE, ("write", (N1, SUBKEY, NEW))),
    ),
    BrokenCluster(
        2,
        "captures_while_offline",
        {"write": sets(copy=lambda s, t, r, _, k: t.registry(s.owner(r), k))},
        EDITED,
    ),
    BrokenCluster(2, "keeps_an_offline_edit", {"restore": keeps("registry")}, EDITED + start(R1)),
    BrokenCluster(
        2,
        "merges",
        {
            "restore": sets(
                registry=lambda s, t, n, k: If(
                    t.registry(n, k) == s.absent(), s.registry(n, k), t.registry(n, k)
                )
            )
        },
        (*ADDED, ("write", (N1, SUBKEY, NEW)), *start(R1)),
    ),
    BrokenCluster(3, "never_restores", {"restore": keeps("registry")}, _MOVED + start(R1)),
    BrokenCluster(
        3, "comes_online_first", {"complete_online": unguarded}, ADDED + MOVED_WITHOUT_A_COPY
    ),
    BrokenCluster(3, "moves_while_online", {"move": unguarded}, (*ONLINE, ("move", (R1, N2)))),
    BrokenCluster(
        4, "keeps_the_copy", {"delete": keeps("stored", "copy")}, (*ADDED, ("delete", (R1,)))
    ),
    BrokenCluster(
        4, "keeps_the_list", {"delete": keeps("checkpoint")}, (*ADDED, ("delete", (R1,)))
    ),
    BrokenCluster(
        5,
        "makes_an_empty_backup",
        {"backup": keeps("backup_checkpoint", "backup_stored", "backup_copy")},
        (*ADDED, ("backup", ())),
    ),
    BrokenCluster(
        5, "backs_up_no_data", {"backup": keeps("backup_copy")}, (*ADDED, ("backup", ()))
    ),
    BrokenCluster(
        5, "never_backs_up", {"backup": lambda step, s: replace(step, after=s)}, (("backup", ()),)
    ),
    BrokenCluster(6, "keeps_the_first_instance", {"restore": keeps("registry")}, INSTANCES),
    BrokenCluster(6, "shields_the_other_copy", {"restore": keeps("copy")}, INSTANCES),
    BrokenCluster(7, "forwards_codes", {"pass_on": unguarded}, (*_CODE, ("pass_on", (R1, R1)))),
    BrokenCluster(
        7,
        "sends_codes_straight_to_the_dll",
        {
            "issue_checkpoint_code": sets(
                passed=lambda s, t, r, x: Or(
                    s.passed(r, x), And(t.request(r, x), t.checkpoint_code(r))
                )
            )
        },
        _CODE,
    ),
    BrokenCluster(8, "stores_no_first_copy", {"add_checkpoint": keeps("stored", "copy")}, ADDED),
    BrokenCluster(
        9,
        "restores_no_copies",
        {"restore_database": keeps("stored", "copy")},
        (*ADDED, ("backup", ()), ("lose_copy", (R1, KEY)), *DATABASE_RESTORE),
    ),
    BrokenCluster(
        13,
        "clears_the_backup_at_a_crash",
        {"crash": sets(backup_stored=lambda *_: NEVER)},
        (*ADDED, ("backup", ()), ("crash", (N2,))),
    ),
    BrokenCluster(
        14,
        "starts_a_deleted_resource",
        {"begin_online": unguarded},
        (*ADDED, ("delete", (R1,)), start(R1)[0]),
    ),
)
"""Clusters that violate one formula, and perhaps others."""

_EDITED_AND_ADDED: Final[Schedule] = (*STOPPED, *ADDED, *start(R1))

WITHOUT_ONE_PREMISE: Final = (
    BrokenCluster(1, "captures_nothing", {"write": keeps("copy")}, STOPPED + start(R1)),
    BrokenCluster(
        2,
        "comes_online_during_another_restore",
        {
            "restore": lambda step, s, resource, _: sets(
                status=lambda s, _, r: If(
                    And(pending(s, r), r != resource), symbols.ONLINE, s.status(r)
                )
            )(step, s)
        },
        (*ADDED, *_SECOND_INSTANCE, *start(R1)[:2], *start(R2)[:2]),
    ),
    BrokenCluster(3, "stays_online_in_a_move", {"move": unguarded}, (*WRITTEN, ("move", (R1, N2)))),
    BrokenCluster(8, "adds_a_listed_root_again", {"add_checkpoint": unguarded}, _EDITED_AND_ADDED),
    BrokenCluster(
        10,
        "wipes_every_registry_at_a_crash",
        {"crash": sets(registry=lambda s, *_: s.absent())},
        (*WRITTEN, ("crash", (N2,))),
    ),
    BrokenCluster(
        11,
        "clears_the_list_at_a_failure",
        {"fail": sets(checkpoint=lambda *_: NEVER)},
        _EDITED_AND_ADDED,
    ),
    BrokenCluster(
        12,
        "discards_the_copy_at_a_failure",
        {"fail": sets(stored=lambda *_: NEVER)},
        STOPPED + MOVED_WITHOUT_A_COPY,
    ),
    BrokenCluster(
        14,
        "saves_a_resource_that_never_started",
        {
            "terminate": sets(
                status=lambda s, t, r: If(
                    s.status(r) == t.status(r), s.status(r), symbols.OFFLINE_PENDING
                )
            ),
            "complete_offline": sets(
                copy=lambda s, _, r, p, k: If(
                    And(s.stored(r, p), s.under(p, k)), s.registry(s.owner(r), k), s.copy(r, p, k)
                )
            ),
        },
        (*STOPPED, ADDED[0], ("terminate", (R1,)), ("complete_offline", (R1,)), *start(R1)),
    ),
)
"""For each formula in the proof of `setting_survives`, a cluster that violates only that one.

Each loses a setting in a run without any exception.
"""
