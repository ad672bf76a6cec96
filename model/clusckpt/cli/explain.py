"""`clusckpt explain`: what became of my setting, and what do I do now?"""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.cli.options import Format, FormatOption, OutputOption
from clusckpt.design.explain.told import Names, Then


class Known(StrEnum):
    """An answer to a question that somebody may be unable to answer."""

    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"

    @property
    def fact(self) -> bool | None:
        """True, False, or None if it is not known."""
        return {Known.YES: True, Known.NO: False}.get(self)


Question = Annotated[
    str | None,
    typer.Argument(help="What happened, in your own words, in quotes.", show_default=False),
]
FilesOption = Annotated[
    list[Path] | None,
    typer.Option(
        "--file",
        help="Anything that you have of the cluster: a trace, a log, events, a design, an export "
        "of the key (.reg), a saved copy (.CPT). Give it again for more.",
    ),
]
SettingOption = Annotated[str, typer.Option("--setting", help="The name of the setting.")]
KeyOption = Annotated[
    str, typer.Option("--key", help=r"Its registry key, such as HKLM\SOFTWARE\Acme.")
]
ServiceOption = Annotated[
    str, typer.Option("--service", help="The name of the service in the cluster.")
]
ChangedOnOption = Annotated[
    str, typer.Option("--changed-on", help="The node where the setting was changed.")
]
RunningOnOption = Annotated[
    str, typer.Option("--running-on", help="The node where the service was at that time.")
]
OnlineOption = Annotated[
    Known, typer.Option("--online", help="Was the service running when it was changed?")
]
ThenOption = Annotated[
    Then | None,
    typer.Option("--then", help="What happened after that, before it was wrong?"),
]
RightOption = Annotated[
    str | None, typer.Option("--should-be", help="The value that the setting should have.")
]
NowOption = Annotated[
    list[str] | None,
    typer.Option(
        "--now",
        metavar="NODE=VALUE",
        help="The value that a node has now; nothing after = if it is not there.",
    ),
]
ListedOption = Annotated[
    Known, typer.Option("--on-list", help="Does Get-ClusterCheckpoint show its key?")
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
    online: OnlineOption = Known.UNKNOWN,
    then: ThenOption = None,
    right: RightOption = None,
    now: NowOption = None,
    listed: ListedOption = Known.UNKNOWN,
    reg: RegOption = None,
    form: FormatOption = Format.TEXT,
    output: OutputOption = None,
) -> None:
    r"""Example: clusckpt explain "After the failover our port is the old one", in your own words.

    It says what became of a setting of a clustered service, where the good value still is, and what
    to do now, in an order that costs no data. It also says if it looks like something else than the
    cluster. It changes nothing, and needs no connection to the cluster.

    Everything can be left out. At a terminal it asks for what tells the causes apart; press Enter
    if you do not know. Exit status: 0 there is one answer, 3 it can have several causes.

    Example: clusckpt explain --setting Port --online no --then start
    Example: clusckpt explain "It is gone after the failover" --file cluster.txt --file N1.reg
    """
    from clusckpt.cli.explaining import Explaining, told_by_options  # noqa: PLC0415 - only here

    told = told_by_options(
        Names(setting=setting, key=key, resource=service, changed_on=changed_on),
        running=online.fact,
        running_on=running_on,
        then=then,
        listed=listed.fact,
        right=right,
        now=now or (),
    )
    explaining = Explaining(told, files or ())
    explaining.listen(question)
    if reg is not None:
        explaining.write_saved(reg)
    raise typer.Exit(explaining.answer(form, output))
