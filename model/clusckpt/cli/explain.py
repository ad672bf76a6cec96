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


def _closed(field: str) -> Any:  # noqa: ANN401 - typer's own type
    return typer.Option(QUESTIONS[field].option, help=QUESTIONS[field].text)


Question = Annotated[
    str | None,
    typer.Argument(help="What happened, in English, in quotes.", show_default=False),
]
FilesOption = Annotated[
    list[Path] | None,
    typer.Option(
        "--file",
        help="A trace, log, event export, design, registry export (.reg) or saved copy (.CPT). "
        "Repeat it for more files.",
    ),
]
SettingOption = Annotated[str, typer.Option("--setting", help="The name of the registry value.")]
KeyOption = Annotated[
    str, typer.Option("--key", help=r"Its registry key, such as HKLM\SOFTWARE\Acme.")
]
ServiceOption = Annotated[
    str, typer.Option("--service", help="The name of the service's cluster resource.")
]
ChangedOnOption = Annotated[
    str, typer.Option("--changed-on", help="The node where the setting was changed.")
]
RunningOnOption = Annotated[
    str, typer.Option("--running-on", help="The node that owned the service at that time.")
]
RightOption = Annotated[
    str | None,
    typer.Option("--should-be", help="The right value; empty if the value should not exist."),
]
NowOption = Annotated[
    list[str] | None,
    typer.Option(
        "--now",
        metavar="NODE=VALUE",
        help="The value that a node has now; nothing after = if it is missing.",
    ),
]
RegOption = Annotated[
    Path | None,
    typer.Option("--reg", help="Write the saved copy to this file, for reg import."),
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
    r"""Example: clusckpt explain "After the failover our port is the old one", in your own words.

    Find out why a setting of a clustered service came back or is missing, where the good value is,
    and how to repair it. The command changes nothing and needs no connection to the cluster.

    Options, files and answers at a terminal confirm facts; free text only suggests them. A repair
    is printed only for confirmed facts, after it has been replayed on the model. Exit status: 0
    there is a verdict, 3 the cause is open.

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
