"""`clusckpt vectors`: list, export or verify the test vectors."""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated

import typer
from rich.console import Console
from rich.markup import escape

from clusckpt.cli.output import open_output
from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.testkit.vectors.bundled import (
    LEDGER_NAME,
    UnknownCase,
    committed,
    committed_manifest,
    describe_case,
    extended_ledger,
    find_case,
    folder,
    ledger,
    ledger_mismatches,
    shipped,
)
from clusckpt.testkit.vectors.files import generated, ids_of
from clusckpt_spec.register import rule

OutputFolder = Annotated[
    Path | None,
    typer.Option(
        "--output", metavar="FOLDER", help="Write the vectors and the C and Node.js runners here."
    ),
]
RegenerateFlag = Annotated[
    bool,
    typer.Option(
        "--regenerate", help="With --output: regenerate the vectors instead of copying them."
    ),
]
ListFlag = Annotated[bool, typer.Option("--list", help="List all test cases.")]
CheckFlag = Annotated[
    bool,
    typer.Option("--check", help="Regenerate the vectors and compare with the installed files."),
]
RuleOption = Annotated[
    str | None, typer.Option("--rule", metavar="RULE", help="List the test cases for this rule.")
]
CaseOption = Annotated[
    str | None,
    typer.Option("--explain", metavar="ID", help="Show a test case's steps and allowed results."),
]


def vectors(
    *,
    every: ListFlag = False,
    of_rule: RuleOption = None,
    case: CaseOption = None,
    check: CheckFlag = False,
    output: OutputFolder = None,
    regenerate: RegenerateFlag = False,
) -> None:
    """List, export or verify the language-independent test vectors.

    Example: clusckpt vectors --rule CKPT-CAPTURE-ONLINE

    A test vector is a sequence of calls with every result that the rules allow, stored as JSON.
    Without options, the command lists the vector files and their coverage.
    """
    if regenerate and output is None:
        message = "requires --output FOLDER"
        raise typer.BadParameter(message, param_hint="--regenerate")
    with open_output(None) as console:
        if check:
            raise typer.Exit(1 if _print_differences(console) else 0)
        if output is not None:
            _write_files(console, output, _regenerate() if regenerate else shipped())
        elif case is not None:
            _explain_case(console, case)
        elif every or of_rule is not None:
            _list_cases(console, None if of_rule is None else rule(of_rule).id.value)
        else:
            _print_summary(console)


def _print_summary(console: Console) -> None:
    manifest = committed_manifest()
    for name, entry in manifest.files.items():
        title = committed()[name].title
        console.print(
            f"[bold]{name:16}[/bold] {entry.cases:5} cases {entry.steps:6} steps  {title}"
        )
    console.print(f"\n{manifest.cases} cases in {escape(str(folder()))}")
    covered = manifest.coverage
    for what in covered.__struct_fields__:
        console.print(f"{what} covered: {len(getattr(covered, what))}")


def _list_cases(console: Console, of_rule: str | None) -> None:
    for name, file in committed().items():
        for case in file.cases:
            if of_rule is None or of_rule in case.rules:
                console.print(escape(f"{case.id}  {name.removesuffix('.json'):10}  {case.title}"))


def _explain_case(console: Console, case_id: str) -> None:
    if reason := ledger().withdrawn.get(case_id):
        console.print(escape(f"{case_id} is withdrawn. {reason}"))
        return
    try:
        file, case = find_case(case_id)
    except UnknownCase as unknown:
        raise typer.BadParameter(str(unknown), param_hint="--explain") from unknown
    for line in describe_case(file, case):
        console.print(escape(line))


def _print_differences(console: Console) -> int:
    """Print how the installed vectors differ from regenerated ones; return the problem count."""
    files = generated()
    problems = ledger_mismatches(ledger(), ids_of(files))
    for name, content in files.items():
        file = folder().joinpath(name)
        if not file.is_file() or file.read_bytes() != content:
            problems.append(f"{name} differs from the generated file")
    for fault in problems:
        console.print(f"[red]{escape(fault)}[/red]")
    if problems:
        console.print(
            "run `clusckpt vectors --regenerate --output FOLDER` and review the differences"
        )
    else:
        console.print(f"{len(files)} files are up to date")
    return len(problems)


def _regenerate() -> dict[str, bytes]:
    files = generated()
    files[LEDGER_NAME] = extended_ledger(ledger(), ids_of(files))
    return files


def _write_files(console: Console, output: Path, files: Mapping[str, bytes]) -> None:
    make_folder(output)
    for name, content in files.items():
        write_file(output / name, content)
    console.print(f"{len(files)} files written to {escape(str(output))}")
