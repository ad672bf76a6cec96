"""`clusckpt explain`: find out why a setting came back, and how to repair it."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any

import typer

from clusckpt.cli.options import Format, FormatOption, OutputOption
from clusckpt.explain.facts import QUESTIONS, Facts, Names, Then


class Known(StrEnum):
    """The answer to a closed question."""

    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"

    @property
    def fact(self) -> bool | None:
        """True, False, or None if it is not known."""
        return {Known.YES: True, Known.NO: False}.get(self)


NAMES = "The setting and the service"
FACTS = "What happened (leave out what you do not know)"


def _name(option: str, metavar: str, text: str) -> Any:  # noqa: ANN401 - typer's own type
    return typer.Option(
        option, metavar=metavar, help=text, show_default=False, rich_help_panel=NAMES
    )


def _closed(field: str) -> Any:  # noqa: ANN401 - typer's own type
    question = QUESTIONS[field]
    return typer.Option(
        question.option, help=question.text, show_default=False, rich_help_panel=FACTS
    )


Question = Annotated[
    str | None,
    typer.Argument(
        metavar="DESCRIPTION",
        help="What happened, in English and in quotes.",
        show_default=False,
    ),
]
FilesOption = Annotated[
    list[Path] | None,
    typer.Option(
        "--file",
        metavar="FILE",
        help="A trace, log, event export, design, registry export (.reg) or stored copy (.CPT). "
        "Repeat for more files.",
    ),
]
SettingOption = Annotated[str, _name("--setting", "NAME", "The name of the registry value.")]
KeyOption = Annotated[str, _name("--key", "KEY", r"The registry key, such as HKLM\SOFTWARE\Acme.")]
ServiceOption = Annotated[
    str, _name("--service", "NAME", "The name of the service's cluster resource.")
]
ChangedOnOption = Annotated[
    str, _name("--changed-on", "NODE", "The node where the setting was changed.")
]
RunningOnOption = Annotated[
    str, _name("--running-on", "NODE", "The node that owned the service at that time.")
]
RightOption = Annotated[
    str | None,
    _name("--should-be", "VALUE", "The correct value; empty if the value should not exist."),
]
NowOption = Annotated[
    list[str] | None,
    _name("--now", "NODE=VALUE", "A node's current value; write NODE= if the value is missing."),
]
RegOption = Annotated[
    Path | None,
    typer.Option(
        "--reg", metavar="FILE", help="Write the stored copy to FILE, for use with reg import."
    ),
]


def explain(  # noqa: PLR0913, PLR0917 - each is an option, and typer passes them by name
    question: Question = None,
    files: FilesOption = None,
    setting: SettingOption = "",
    key: KeyOption = "",
    service: ServiceOption = "",
    changed_on: ChangedOnOption = "",
    running_on: RunningOnOption = "",
    online: Annotated[Known, _closed("online")] = Known.UNKNOWN,
    then: Annotated[Then | None, _closed("then")] = None,
    right: RightOption = None,
    now: NowOption = None,
    listed: Annotated[Known, _closed("listed")] = Known.UNKNOWN,
    reg: RegOption = None,
    form: FormatOption = Format.TEXT,
    output: OutputOption = None,
    starts: Annotated[Known, _closed("starts")] = Known.UNKNOWN,
    on_owner: Annotated[Known, _closed("on_owner")] = Known.UNKNOWN,
    owner_right: Annotated[Known, _closed("owner_right")] = Known.UNKNOWN,
    restore_failed: Annotated[Known, _closed("restore_failed")] = Known.UNKNOWN,
    recreated: Annotated[Known, _closed("recreated")] = Known.UNKNOWN,
    crashed: Annotated[Known, _closed("crashed")] = Known.UNKNOWN,
    started_outside: Annotated[Known, _closed("started_outside")] = Known.UNKNOWN,
    alternates: Annotated[Known, _closed("alternates")] = Known.UNKNOWN,
) -> None:
    r"""Diagnose why a setting of a clustered service reverted or disappeared.

    Example: clusckpt explain "After the failover our port is the old one"

    The report shows the cause, where the good value is and how to repair the setting. The command
    changes nothing and needs no connection to the cluster.

    Options, files and answers at a terminal confirm facts; free text only suggests them. A repair
    is printed only for confirmed facts, after it has been replayed on the model. Exit status: 0
    a verdict was reached, 2 unusable input, 3 the cause is undecided.

    Example: clusckpt explain --setting Port --online no --then start
    Example: clusckpt explain "It is gone after the failover" --file cluster.txt --file N1.reg
    """
    from clusckpt.cli import explaining  # noqa: PLC0415 - slow to import, and --help needs none

    names = Names(setting, explaining.checked_key(key), service, changed_on, running_on, right)
    facts = Facts(
        then=then,
        online=online.fact,
        on_owner=on_owner.fact,
        starts=starts.fact,
        owner_right=owner_right.fact,
        listed=listed.fact,
        restore_failed=restore_failed.fact,
        recreated=recreated.fact,
        crashed=crashed.fact,
        started_outside=started_outside.fact,
        alternates=alternates.fact,
    )
    incident, given = explaining.read_incident(facts, names, now or (), files or ())
    incident = explaining.interview(incident, question)
    if reg is not None:
        explaining.write_stored_copy(reg, incident, given)
    raise typer.Exit(explaining.write_answer(incident, given, form, output))
