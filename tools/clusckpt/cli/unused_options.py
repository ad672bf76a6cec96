"""The options that each mode of a command does not use."""

from collections.abc import Callable, Container, Iterator, Mapping
from typing import Any, Final

import typer

from clusckpt.messages.unused_warning import warn_of_unused
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.readings import WINDOWS_OBSERVED
lazy from clusckpt.cli.conform_options import names_a_class

Given = Mapping[str, Any]
"""The values on a command line, by the name of the option or argument."""

Unused = Iterator[tuple[str, Container[str]]]
"""Each condition that holds, with the options that then have no effect."""


def warn_of_unused_options(context: typer.Context) -> None:
    """Name the options of a parsed command line that its command will not use."""
    given = {}
    for param in context.command.params:
        source = context.get_parameter_source(str(param.name))
        value = context.params[str(param.name)]
        if source and source.name == "COMMANDLINE":
            given[written_name(param, value)] = value
    if given.get("--format") == "text":  # A mode without formats prints text.
        del given["--format"]
    if unused_in := _COMMANDS.get(str(context.command.name)):
        warn_of_unused(dict(unused_in(given)), given)


def written_name(param: Any, value: object) -> str:  # noqa: ANN401 - typer's own type
    """Return the name by which the user knows a parameter, such as `--no-shrink` or `FILE`."""
    if param.param_type_name == "argument":
        return str(param.metavar or param.name).strip("[].").upper()
    is_negated = value is False and param.secondary_opts
    return str(param.secondary_opts[0] if is_negated else param.opts[0])


def _first_task(given: Given, tasks: Mapping[str, set[str]]) -> Unused:
    """`tasks` has the options that select a task, by precedence, with the others that it uses."""
    if task := next((option for option in tasks if option in given), None):
        yield f"with {task}", given.keys() - {task, *tasks[task]}


def _by_format(given: Given, unused: Mapping[str, set[str]]) -> Unused:
    if (form := given.get("--format", "text")) in unused:
        yield f"with --format {form}", unused[form]


def _check(given: Given) -> Unused:
    if "--no-assume-failures" in given:
        yield "with --no-assume-failures", {"--assume-failures"}
    if given.get("--reading", WINDOWS_OBSERVED.name) != WINDOWS_OBSERVED.name:
        yield f"with a reading other than {WINDOWS_OBSERVED.name}", {"--diagnose"}
    # JUnit shows no evidence, but without --reading the option adds each reading's verdict.
    in_junit = {"--diagnose", "--evidence"} if "--reading" in given else {"--diagnose"}
    yield from _by_format(given, {"junit": in_junit, "html": {"--diagnose"}})


def _conform(given: Given) -> Unused:
    in_dry_run = {"--output", "--suite", "--key-prefix", "--allow", "--case", "--skip"}
    in_dry_run |= {"COMMAND", "--model", "--console"}  # Not to start these is its purpose.
    yield from _first_task(given, {"--diff": {"--output"}, "--dry-run": in_dry_run})
    yield from _by_format(given, {"json": {"--coverage"}, "junit": {"--coverage"}})
    if "COMMAND" not in given:
        yield "without COMMAND", {"--timeout"}
    elif names_a_class(given["COMMAND"]):
        yield "with a Python class", {"--timeout"}
    if "--no-shrink" in given:
        yield "with --no-shrink", {"--max-shrinks"}
    if given.get("--suite") == "quick":
        if "--model" not in given:
            yield "with --suite quick", {"--seed"}
        if "--shrink" not in given:
            yield "without --shrink", {"--max-shrinks"}
    elif "--console" in given:
        yield "with --console", {"--seed", "--shrink", "--max-shrinks"}
        yield "to replay programs with --console", {"--database"}


def _export(given: Given) -> Unused:
    if given["--to"] == "script":
        yield "with --to script", {"FILE", "--skew", "--stand-ins"}
    elif given["--to"] == "cluster":
        yield "with --to cluster", {"--skew"}


def _gallery(given: Given) -> Unused:
    yield from _first_task(given, {"--list": {"--output"}})


def _prove(given: Given) -> Unused:
    if "--invariant" in given:
        yield "with --invariant", {"--summary", "--jobs"}
        return
    always = {"--reading", "--output"}
    yield from _first_task(given, {"--explain": {"--format", *always}, "--counterexamples": always})
    yield "without --invariant", {"--scope", "--steps", "--timeout"}
    yield from _by_format(given, {"json": {"--summary"}})


def _review(given: Given) -> Unused:
    if "--fleet" in given:
        if "--scheduler" in given:
            yield "with --scheduler", {"--jobs"}
        if given.keys().isdisjoint({"--format", "--output"}):
            yield "in the text summary of a fleet", {"--repair"}
        return
    in_reports = {"--witness", "--fail", "--since"}
    unused = {"html": {"--since"}, "sarif": {"--fail", "--since"}}
    unused |= dict.fromkeys(("svg", "dot", "graphml"), in_reports | {"--repair"})
    unused |= dict.fromkeys(("diff", "powershell"), in_reports)
    yield from _by_format(given, unused)


def _rules(given: Given) -> Unused:
    always = {"ID", "--format", "--output"}
    yield from _first_task(given, {"--advice": always, "--table": always})
    yield from _by_format(given, {"json": {"--full"}})
    if "ID" not in given or given["ID"] in AMBIGUITIES:
        yield "without the ID of a rule", {"--full"}


def _vectors(given: Given) -> Unused:
    yield from _first_task(
        given, {"--check": set(), "--output": {"--regenerate"}, "--explain": set()}
    )


_COMMANDS: Final[Mapping[str, Callable[[Given], Unused]]] = {
    "check": _check,
    "conform": _conform,
    "export": _export,
    "gallery": _gallery,
    "prove": _prove,
    "review": _review,
    "rules": _rules,
    "vectors": _vectors,
}
