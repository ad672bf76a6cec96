"""What to do for each cause, in an order that costs no data.

Every start writes a saved copy over the key on that node, and what is there may be the last good
value. So every plan that starts or moves something saves the keys first. A key is put on the list
after the correction and never before, because what is there is saved when it is added.
"""

from collections.abc import Callable, Iterator
from typing import Final

from clusckpt.design.explain.instructions import Commands, Instruction
from clusckpt.design.explain.places import place_of
from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.told import Told


def plan(cause: Cause, told: Told) -> tuple[Instruction, ...]:
    """What to do if this is the cause."""
    run = Commands(told.names, place_of(told.text))
    if told.broken and cause in {Cause.CHANGED_WHILE_STOPPED, Cause.STARTED_OUTSIDE}:
        return tuple(_four_steps(run, startup_type=told.is_startup_type))
    return tuple(_PLANS[cause](run))


def save_first(run: Commands) -> Instruction:
    """Save what each node has, before anything else."""
    return Instruction(
        "Do not start, stop or move the service yet: that can overwrite the last good value. First "
        "save the key on every node, with this command on each, and keep the files.",
        (run.export,),
    )


def look_at_list(run: Commands) -> Instruction:
    """See which resource has the key on its list; it need not be the one that fails."""
    return Instruction(
        (
            "See whether the key, or one above it, is on the list of any resource of the service, "
            "and write down which. It need not be the resource that makes trouble: for SQL Server "
            "it may be the network name."
        ),
        (run.show_lists,),
    )


def _four_steps(run: Commands, *, startup_type: bool) -> Iterator[Instruction]:
    yield Instruction(
        (
            "Leave the service stopped, and do not try it on other nodes: every start overwrites "
            "what that node has, which may be the last good value."
        ),
        (run.stop,),
    )
    yield Instruction(
        (
            "Save the key on every node, with this command on each. A node where the service was "
            "not tried since the mistake still has the good value."
        ),
        (run.export,),
    )
    yield look_at_list(run)
    yield Instruction("Take exactly that key off the list.", (run.unlist,))
    if startup_type:
        yield Instruction(
            (
                "Correct the startup type, on the node that owns the service. Clustered services "
                "have Manual."
            ),
            ("Set-Service -Name <SERVICE> -StartupType Manual",),
        )
        yield Instruction(
            (
                "Do not put the whole key of the service back on the list, because it holds the "
                "startup type. Put back only the keys below it with the settings of the "
                "application (often Parameters)."
            ),
            (run.list_below,),
        )
    else:
        yield Instruction(
            "Correct the value, on the node that owns the service (Get-ClusterGroup shows it).",
            (run.correct,),
        )
        yield Instruction(
            (
                "Put the key back on the list. Do this after the correction, never before: what "
                "is there is saved at once."
            ),
            (run.list,),
        )
    yield Instruction("Start the service.", (run.start,))
    yield _test(run)


def _change_again(run: Commands) -> Iterator[Instruction]:
    yield save_first(run)
    yield Instruction(
        (
            "With the service running, make the change once more, on the node where it is "
            "running. Use the tool of the application, or:"
        ),
        (run.show_owner, run.correct),
    )
    yield Instruction(
        "Wait a minute, so that the cluster saves it. Then restart the service if it needs that."
    )
    yield _test(run)


def _save_anew(run: Commands) -> Iterator[Instruction]:
    yield save_first(run)
    yield Instruction(
        "On the node where the service is running, correct the value if it is wrong.",
        (run.correct,),
    )
    yield Instruction(
        (
            "Take the key off the list and put it on again: that saves what is there now, and the "
            "cluster watches the new key."
        ),
        (run.unlist, run.list),
    )
    yield _test(run)


def _copy_again(run: Commands) -> Iterator[Instruction]:
    yield save_first(run)
    yield look_at_list(run)
    yield Instruction("Take the key off the list.", (run.unlist,))
    yield Instruction(
        "On the node that owns the service, import the file of the node where it last ran well.",
        (run.show_owner, run.put_back),
    )
    yield Instruction("Put the key on the list again: that makes a new saved copy.", (run.list,))
    yield Instruction("Start the service, if it is not running.", (run.start,))
    yield _test(run)


def _carry(run: Commands) -> Iterator[Instruction]:
    yield save_first(run)
    yield look_at_list(run)
    yield Instruction(
        "See whether the cluster reports that it could not write a saved copy.", (run.show_events,)
    )
    yield Instruction(
        (
            "If the service does not run where it is now, and the files are safe, move it back to "
            "the node where it worked."
        ),
        (run.move_back,),
    )
    yield Instruction(
        (
            "With the service running, see that the value is right there; if not, correct it from "
            "your files."
        ),
        (run.put_back,),
    )
    yield Instruction(
        ("If the key is not on the list, put it there now. What is there is saved at once."),
        (run.list,),
    )
    yield Instruction(
        "If it was on the list, and an event 1024 or 1121 names it: on the node of the event, "
        "close the program that holds the key open, and see that SYSTEM may write the key."
    )
    yield Instruction(
        (
            "If the service starts nowhere: take the key off the list if it is there, import the "
            "good file on the node that owns the service, put the key on the list, and start the "
            "service."
        ),
        (run.put_back,),
    )
    yield _test(run)


def _wait(run: Commands) -> Iterator[Instruction]:
    yield Instruction(
        "Nothing. Do not change the setting on the other node: that would be overwritten anyway."
    )
    yield Instruction(
        (
            "To be sure, move the service to the other node at a planned time, and look there "
            "again. Save the key first. If the setting is still the old one then, its key is not "
            "on the list: add it while the service is running where the setting is right."
        ),
        (run.export, run.move_away, run.show_lists),
    )


def _keep_apart(run: Commands) -> Iterator[Instruction]:
    yield Instruction(
        (
            "Make sure that you have the backup file of the secret, and its password, and put a "
            "copy in a safe place. Save the key on every node as well."
        ),
        (run.export,),
    )
    yield look_at_list(run)
    yield Instruction("Take the key with the secret off the list.", (run.unlist,))
    yield Instruction("Restore the secret from its backup on the node where the service is now.")
    yield Instruction(
        "Move the service to the other node, and restore the secret there as well.",
        (run.move_away,),
    )
    yield Instruction(("Move it back, and see that it still works."), (run.move_back,))


def _give_own_keys(run: Commands) -> Iterator[Instruction]:
    yield save_first(run)
    yield Instruction(
        ("See which resources have the same key, or one above it, on their lists."),
        (run.show_lists,),
    )
    yield Instruction(
        (
            "Move one of the two to another node, and correct the setting of the other while it "
            "is running."
        ),
        (run.correct,),
    )
    yield Instruction(
        "Have the whole cluster looked through for such keys: clusckpt review shows them all, "
        "each with a repair."
    )


def _test(run: Commands) -> Instruction:
    return Instruction(
        (
            "At a planned time, move the service to another node, and see that the setting is "
            "right there."
        ),
        (run.move_away,),
    )


_PLANS: Final[dict[Cause, Callable[[Commands], Iterator[Instruction]]]] = {
    Cause.NOT_YET_THERE: _wait,
    Cause.CHANGED_WHILE_STOPPED: _change_again,
    Cause.STARTED_OUTSIDE: _change_again,
    Cause.NOT_LISTED: _carry,
    Cause.NOT_PUT_BACK: _carry,
    Cause.MADE_ANEW: _save_anew,
    Cause.NOT_SAVED_YET: _change_again,
    Cause.BOUND: _keep_apart,
    Cause.SHARED: _give_own_keys,
    Cause.CHANGED_ELSEWHERE: _change_again,
    Cause.RESOURCE_ANEW: _carry,
    Cause.OLD_BACKUP: _change_again,
    Cause.COPY_LOST: _copy_again,
    Cause.OTHER_VIEW: _carry,
}
