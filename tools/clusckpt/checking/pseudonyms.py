"""Check traces with pseudonyms, so that the report can be shared."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from msgspec import structs

from clusckpt.checking.document import document_of
from clusckpt.checking.inputs import read_trace
from clusckpt.checking.options import CheckOptions
from clusckpt.checking.results import CheckedTrace
from clusckpt.checking.trace_check import check_trace
from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import Pseudonyms, UnsuitableMapping, changed_result_error
from clusckpt.files.traces.logs import Log
from clusckpt.files.traces.trace_file import CutLine, TraceFile
from clusckpt_spec.formats.trace import TraceLine

Check = Callable[[TraceFile, CheckOptions], CheckedTrace]


def check_with_pseudonyms(
    groups: Sequence[Sequence[Log]], options: CheckOptions, pseudonyms: Pseudonyms, check: Check
) -> tuple[list[CheckedTrace], list[UnusableInput]]:
    """Return the results of the readable traces, and the errors of the others.

    The errors quote real names, so a report needs `without_names`.

    Args:
        groups: the files of each trace.
        options: the options, with the real keys in their reading.
        pseudonyms: the mapping, which is extended.
        check: checks one trace.

    Raises:
        UnsuitableMapping: a new mapping file is needed.
    """
    traces = []
    errors = []
    for logs in groups:
        try:
            traces.append(read_trace(logs))
        except UnusableInput as error:
            errors.append(error)
    hidden_options = _register_names(traces, options, pseudonyms)
    checked = []
    for trace in traces:
        try:
            result = check(_renamed(trace, pseudonyms), hidden_options)
            _require_same_status(result, trace, options)
        except UnsuitableMapping:
            raise
        except UnusableInput as error:
            errors.append(error)
        else:
            checked.append(result)
    return checked, errors


def without_names(error: UnusableInput, pseudonyms: Pseudonyms) -> UnusableInput:
    """Return an error that has only the pseudonym of the file and the line."""
    path = _file_name(error.path, pseudonyms)
    advice = "run again without --stand-ins for the cause"
    return UnusableInput(path, error.line, "a file that cannot be checked", "a valid trace", advice)


def _register_names(
    traces: Sequence[TraceFile], options: CheckOptions, pseudonyms: Pseudonyms
) -> CheckOptions:
    """Give every name of a run its pseudonym, and return the options with those of the reading."""

    def convert() -> CheckOptions:
        for trace in traces:
            with suppress(UnusableInput):  # The check raises it again.
                for _ in _renamed(trace, pseudonyms).lines:
                    pass
        return replace(options, reading=options.reading and pseudonyms.reading(options.reading))

    return pseudonyms.consistently(convert)


def _require_same_status(result: CheckedTrace, trace: TraceFile, options: CheckOptions) -> None:
    """Compare a result with that of the real trace. A call can fail because a name is malformed."""
    options = replace(options, other_readings=False, evidence=False, status_only=True)
    expected = _status(check_trace(trace, options))
    if _status(result) == expected:
        return
    new = Pseudonyms()
    new_options = _register_names([trace], options, new)
    if _status(check_trace(_renamed(trace, new), new_options)) == expected:
        problem = "a mapping that changes the verdict"
        raise UnsuitableMapping(problem)
    raise changed_result_error(trace.path)


def _status(result: CheckedTrace) -> int:
    return document_of([result]).status


def _renamed(trace: TraceFile, pseudonyms: Pseudonyms) -> TraceFile:
    """Return a trace whose lines get their pseudonyms as they are read."""
    lines = _RenamedLines(trace, pseudonyms)
    return TraceFile(
        _file_name(trace.path, pseudonyms),
        pseudonyms.header(trace.header),
        tuple(lines) if isinstance(trace.lines, tuple) else lines,
        tuple(structs.replace(log, path=_file_name(log.path, pseudonyms)) for log in trace.files),
        tuple(_renamed_cut(cut, pseudonyms) for cut in trace.cuts),
        trace.warnings,
        trace.dropped,
    )


def _renamed_cut(cut: CutLine, pseudonyms: Pseudonyms) -> CutLine:
    left = cut.left._replace(whole=pseudonyms.fields(cut.left.whole))
    return replace(cut, left=left, real_value=pseudonyms.real_value)


def _file_name(path: str, pseudonyms: Pseudonyms) -> str:
    return pseudonyms.of("files", Path(path).name)


@dataclass(frozen=True, slots=True)
class _RenamedLines:
    """An iterable that applies pseudonyms to the lines of a trace on each pass."""

    trace: TraceFile
    pseudonyms: Pseudonyms

    def __iter__(self) -> Iterator[TraceLine]:
        return (self.pseudonyms.line(line, self.trace.path) for line in self.trace.lines)
