"""The public function `clusckpt.check`."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from clusckpt.checking.diagnosis import with_diagnoses
from clusckpt.checking.document import document_of
from clusckpt.checking.inputs import read_trace
from clusckpt.checking.options import ALL, CheckOptions, checked_budget
from clusckpt.checking.verdict import check_trace
from clusckpt.files.errors import UnusableInput
from clusckpt.files.logs import Log, grouped
from clusckpt.files.messages import invalid
from clusckpt.files.trace_file import TraceFile
from clusckpt.oracle.api import checked_trace, named_reading, named_rule, require_iterable
from clusckpt_spec.formats.check import CheckReport
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import Reading

Source = Trace | str | Path


def check(
    trace: Source | Iterable[Source],
    *more: Source,
    reading: str | Path | Reading | None = None,
    assume_failures: bool | None = None,
    evidence: bool = False,
    other_readings: bool = True,
    strict: bool = False,
    budget: float = 1,
    require: Iterable[str] = (),
) -> CheckReport:
    """Check traces or trace files, and return the document of `clusckpt check --format json`.

    The keyword arguments are the options of the command, and `status` is its exit status. A file
    that cannot be read is listed in `unreadable`. With `other_readings=False`, the readings that
    do not decide check violations only, as for the text report; that is several times faster.
    A file with only a header and the files without one form one trace.

    >>> from clusckpt.testkit.predictions.verdicts import bundled_trace
    >>> report = check(bundled_trace("rc11-login-mode-flips"), reading="mscs-page")
    >>> report.status, report.traces[0].verdict
    (1, 'violates')

    Raises:
        UnusableInput: if an argument cannot be used.
    """
    is_many = isinstance(trace, Iterable) and not isinstance(trace, str | Mapping)
    given: list[object] = [*trace, *more] if is_many else [trace, *more]  # type: ignore[misc]
    sources = [source for source in given if isinstance(source, Source)]
    if not sources or len(sources) != len(given):
        wrong = next((source for source in given if not isinstance(source, Source)), given)
        place = "check"
        allowed = "Trace objects or file paths"
        raise UnusableInput(place, None, invalid(wrong), allowed, 'use check("trace.jsonl")')
    flags: tuple[object, ...] = (assume_failures, evidence, other_readings, strict)
    for flag in flags:
        if not isinstance(flag, bool | None):
            place = "check"
            allowed = "True or False"
            raise UnusableInput(place, None, invalid(flag), allowed, "pass a bool")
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
        required=frozenset(named_rule("check", name) for name in require),
    )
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
    return document_of(with_diagnoses(checked), unreadable)
