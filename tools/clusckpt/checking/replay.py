"""The public function `clusckpt.replay`. Lines with times take the way of `check`."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain, islice, takewhile, tee

from clusckpt.checking.attempts import verdict_on
from clusckpt.checking.options import MAX_BUDGET, CheckOptions
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.files.traces.trace_line import is_extended
from clusckpt.oracle import Report
from clusckpt.oracle import replay as unchecked_replay
from clusckpt.oracle.api import checked_header, checked_lines, names_of_nodes, require_rulebook
from clusckpt.oracle.conclusion import Conclusion, TraceCase, TraceSource, conclude
from clusckpt.oracle.decision import LiveCheck, full_report
from clusckpt.oracle.following import is_standard
from clusckpt.oracle.preparation import Alternatives, prepare, without_refused_writes
from clusckpt_model.logs.moments import orders_by_time
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_spec.formats.trace import Header, TraceLine


def replay(
    header: Header, lines: Iterable[TraceLine], rules: Rulebook, *, allow_untested: bool = False
) -> Report:
    """Check a trace until its end, its first violation, or a limit that leaves it undecided.

    The verdict is that of `check` with one reading and `assume_failures=False`, but there is no
    work budget. A rulebook with clauses of your own is asked only whether it allows the lines.

    Args:
        header: the cluster at the start.
        lines: the events with their statuses and observations. They are read one at a time until
            one has `at`, and then all, because a later line can belong before a rejected one.
        rules: the rulebook of the reading to apply.
        allow_untested: whether a trace passes although it shows nothing; see `Report.note`.

    Returns:
        A report with the `kind` of verdict, the number of lines `explained`, and the `violation`.

    Raises:
        UnusableInput: if an argument has the wrong type, or a line is not valid in a trace.

    In this trace, a start did not overwrite an offline change:

    >>> from clusckpt import MSCS_PAGE_RULES, replay
    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.cluster import RegistryCheckpoint
    >>> from clusckpt_spec.formats.events import OnlineClusterResource, RegSetValueEx
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
    >>> resource = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint("App"),))
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (resource,))
    >>> header = Header(TRACE_FORMAT, cluster, registry={"N1": {"App": {"Port": 1}}})
    >>> change = TraceLine(2, RegSetValueEx("N1", "App", "Port", 2))
    >>> seen = Observation(registry={"N1": {"App": {"Port": 2}}})
    >>> online = TraceLine(3, OnlineClusterResource("SQL"), "ERROR_SUCCESS", seen)
    >>> report = replay(header, [change, online], MSCS_PAGE_RULES)
    >>> report.kind.value, report.violation.line, str(report.violation.rule)
    ('violates', 3, 'CKPT-OFFLINE-OVERWRITTEN')
    """
    header = checked_header("replay", header)
    require_rulebook("replay", rules)
    checked = checked_lines("replay", lines, names_of_nodes(header.cluster.nodes))
    is_history = isinstance(lines, Sequence) and any(map(_has_time, lines))
    is_history |= header.skew is not None or header.capture_delay is not None
    if not is_standard(rules):
        alternatives = Alternatives(header)
        rewritten = map(alternatives.line, checked)
        return _replay_own_clauses(alternatives.header, rewritten, rules, is_history=is_history)
    options = CheckOptions(
        rules.reading, assume_failures=False, budget=MAX_BUDGET, allow_untested=allow_untested
    )
    found = _conclusion(header, checked, rules, options, is_history=is_history)
    report = found.judgement.deciding_report
    return replace(
        report,
        violations=report.violations[:1],
        reason=report.reason and report.reason.for_replay(),
        note=found.untested.problem if found.untested else "",
    )


def _conclusion(
    header: Header,
    lines: Iterator[TraceLine],
    rules: Rulebook,
    options: CheckOptions,
    *,
    is_history: bool,
) -> Conclusion:
    """Follow the lines as they arrive. Once they prove to be a history, hand all to `check`."""
    policy = replace(options.policy(header), reported=(), budget=None)
    can_use_check = rules == rulebook(rules.reading)  # `check` takes a reading, and no rulebook.
    if not can_use_check:
        policy = replace(policy, rulebooks=(rules,))
    alternatives = Alternatives(header)
    live = LiveCheck(alternatives.header, policy)
    live.is_history |= is_history
    read: list[TraceLine] = []
    for line in lines:
        read.append(line)
        # An earlier line must learn of a value that only a later one names.
        live.is_history |= _has_time(line) or is_extended(line)
        if live.is_history and can_use_check:
            whole = TraceFile("", header, (*read, *lines))
            return verdict_on(whole, options)[0].conclusion
        live.follow(alternatives.line(line))
        if live.followers[rules.reading.name].has_ended:
            break
    return conclude(TraceCase.of_live(live, alternatives.idle, TraceSource.of(header)))


def _has_time(line: object) -> bool:
    """`Started` and `Stopped` make a timed log even without `at`."""
    return isinstance(line, TraceLine) and (line.at is not None or orders_by_time(line))


def _replay_own_clauses(
    header: Header, lines: Iterator[TraceLine], rules: Rulebook, *, is_history: bool
) -> Report:
    """Check a trace with the reference follower, which alone can apply a user's own clauses."""
    if not is_history:
        # Read only as far as needed, unless the trace turns out to be a history.
        lines, again = tee(lines)
        start = takewhile(lambda line: not is_extended(line), lines)
        report = unchecked_replay(header, without_refused_writes(header, start), rules)
        first = [*islice(again, report.explained + 1)]
        if not any(map(is_extended, first)):
            return report
        lines = chain(first, again)
    every = tuple(without_refused_writes(header, tuple(lines)))
    return full_report(prepare(header, every, rules))
