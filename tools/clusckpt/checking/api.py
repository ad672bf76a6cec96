"""The public function `clusckpt.check`."""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from clusckpt.checking.diagnosis import with_diagnoses
from clusckpt.checking.document import document_of
from clusckpt.checking.inputs import read_trace
from clusckpt.checking.options import ALL, CheckOptions, checked_budget
from clusckpt.checking.results import CheckedTrace
from clusckpt.checking.trace_check import check_trace
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.logs import Log, grouped
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.messages.text import invalid_argument
from clusckpt.oracle.api import checked_trace, named_reading, named_rule, require_iterable
from clusckpt.oracle.coverage import NUMBERED
from clusckpt_spec.formats.check import CheckReport
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import Reading

Source = Trace | str | Path


def check(  # noqa: PLR0913 - each parameter is an option
    trace: Source | Iterable[Source],
    *more: Source,
    reading: str | Path | Reading | None = None,
    assume_failures: bool | None = None,
    evidence: bool = False,
    other_readings: bool = True,
    strict: bool = False,
    budget: float = 1,
    require: Iterable[str | int] = (),
    allow_untested: bool = False,
) -> CheckReport:
    r"""Decide whether the checkpoint rules allow some recorded traces, as `clusckpt check` does.

    Args:
        trace: a `Trace`, the path of a trace file, or a list of them.
        more: further traces. A file with only a header and the files without one form one trace.
        reading: the only interpretation of the rules to use: a name, a `Reading`, a TOML file, or
            "all". By default it is the header's, or else windows-observed.
        assume_failures: whether a start may fail for a reason of the resource's own. By default it
            may under windows-observed, unless the check is strict.
        evidence: whether to list the choices for ambiguous rules that a trace supports or refutes.
        other_readings: whether the other readings check every trace too. If false, they check only
            violations, which is several times faster.
        strict: whether a trace violates if only a slow cluster or an unseen event can excuse it.
        budget: a factor for the amount of work after which a trace is undecided.
        require: the rules that some trace must test, by ID or by a number from 1 to 7. Otherwise
            the status is 3.
        allow_untested: whether a trace passes although it shows nothing, as a smoke test does.

    Returns:
        A report with `passed`, the command's exit `status`, and a verdict for each of its `traces`.
        A file that cannot be read is listed in `unreadable`. `print` gives the text report.

    Raises:
        UnusableInput: if an argument cannot be used.

    Examples:
        Payroll sets its port and moves, but N2 does not get the new value:

        >>> from clusckpt import check
        >>> from clusckpt.examples import colliding_design
        >>> from clusckpt_spec.formats import events
        >>> from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
        >>> key = r"Software\Acme"
        >>> old = {key: {"Port": 1}}
        >>> header = Header("clusckpt-trace/1", colliding_design(), registry={"N1": old, "N2": old})
        >>> seen = Observation(states={"Payroll": "Online"}, registry={"N2": old})
        >>> lines = (
        ...     TraceLine(2, events.OnlineClusterResource("Payroll"), returned=0),
        ...     TraceLine(3, events.RegSetValueEx("N1", key, "Port", 2)),
        ...     TraceLine(4, events.MoveClusterGroup("G1", "N2"), returned=0, observed=seen),
        ... )
        >>> report = check(Trace(header, lines), strict=True)
        >>> report.passed, report.traces[0].verdict
        (False, 'violates')
    """
    is_many = isinstance(trace, Iterable) and not isinstance(trace, str | Mapping)
    given: list[object] = [*trace, *more] if is_many else [trace, *more]  # type: ignore[misc]
    sources = [source for source in given if isinstance(source, Source)]
    if not sources or len(sources) != len(given):
        wrong = next((source for source in given if not isinstance(source, Source)), given)
        place = "check"
        allowed = "Trace objects or file paths"
        raise UnusableInput(
            place, None, invalid_argument(wrong), allowed, 'use check("trace.jsonl")'
        )
    flags: tuple[object, ...] = (assume_failures, evidence, other_readings, strict, allow_untested)
    for flag in flags:
        if not isinstance(flag, bool | None):
            place = "check"
            allowed = "True or False"
            raise UnusableInput(place, None, invalid_argument(flag), allowed, "pass a bool")
    require_iterable("check", require, "a list of rule IDs", 'use require=["CKPT-CAPTURE-ONLINE"]')
    chosen = None if reading is None or reading == ALL else named_reading("check", reading)
    argument = reading.name if isinstance(reading, Reading) else str(reading)
    options = CheckOptions(
        chosen,
        argument if chosen else None,
        by_all=reading == ALL,
        assume_failures=assume_failures,
        other_readings=other_readings,
        evidence=evidence,
        strict=bool(strict),
        budget=checked_budget("check", budget),
        required=frozenset(
            named_rule("check", NUMBERED.get(str(name), str(name))) for name in require
        ),
        allow_untested=bool(allow_untested),
    )
    checked, unreadable = check_sources(sources, options)
    return document_of(with_diagnoses(checked), unreadable)


def check_sources(
    sources: Sequence[Source], options: CheckOptions
) -> tuple[list[CheckedTrace], list[UnusableInput]]:
    """Return the results for the traces among some sources, and the errors of the other files."""
    checked = []
    unreadable = []
    logs = {n: Log(Path(path)) for n, path in enumerate(sources, 1) if not isinstance(path, Trace)}
    groups = {group[0]: group for group in grouped([*logs.values()])}
    for number, source in enumerate(sources, 1):
        if isinstance(source, Trace):
            valid = checked_trace("check", source)
            file = TraceFile(f"<trace {number}>", valid.header, valid.lines)
            checked.append(check_trace(file, options))
        elif group := groups.get(logs[number]):
            try:
                checked.append(check_trace(read_trace(group), options))
            except UnusableInput as error:
                unreadable.append(error)
    return checked, unreadable
