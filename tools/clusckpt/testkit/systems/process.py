"""Test an adapter process that speaks `clusckpt-adapter/1`, and diagnose protocol faults."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from importlib.metadata import version
from typing import Any

import msgspec

from clusckpt.files.keys.key_checks import bytes_fault
from clusckpt.files.syntax.locations import LocatedFault, format_location
from clusckpt.files.traces.trace_checks import ClusterNames, observation_faults
from clusckpt.messages.text import (
    MAX_ADAPTER_CHARACTERS,
    cut,
    did_you_mean,
    format_value,
    quoted,
)
from clusckpt.testkit.systems.adapter_process import AdapterProcess, EndOfLines
from clusckpt.testkit.systems.launch_errors import not_started
from clusckpt.testkit.systems.responses import InvalidResult, decode_result, why_not_a_response
from clusckpt.testkit.systems.rpc import (
    MAX_LINE_BYTES,
    ErrorCode,
    Parameters,
    Response,
    decode_response,
    encode_request,
    split_trailing_response,
)
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.placement import without_dependency_sets
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    EXCLUDES,
    LIST_SUBKEYS,
    Answer,
    Capabilities,
    ExcludesParams,
    Implementation,
    InitializeParams,
    ListSubkeysParams,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import LEAST_STATUS, MOST_STATUS, Observation
from clusckpt_spec.formats.values import WrittenValue


def answer_error(answer: Answer) -> str | None:
    """Return an error message if an answer has an invalid status or output, otherwise None.

    >>> answer_error(Answer("ERROR_SUCESS"))
    'unknown status "ERROR_SUCESS" (did you mean "ERROR_SUCCESS"?)'
    """
    returned = answer.returned
    advice = "return a 32-bit status number, a status name, or null"
    if isinstance(returned, str) and returned not in Status.__members__:
        advice = did_you_mean(returned, Status.__members__, advice)
        return f"unknown status {format_value(returned)} ({advice})"
    if isinstance(returned, int) and not LEAST_STATUS <= returned <= MOST_STATUS:
        return f"status {cut(str(returned))} is out of range ({advice})"
    fault = bytes_fault(answer.output)
    return None if fault is None else f"{fault.came} at output; expected {fault.allowed}"


def observation_error(observation: Observation, names: ClusterNames) -> str | None:
    """Return an error message if an observation has an invalid name, state, key or value.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
    >>> names = ClusterNames.of(Cluster(CLUSTER_FORMAT, ("N1",), (), ()))
    >>> observation_error(Observation(owners={"G": "N1"}), names)
    'unknown group "G" at owners.G; expected a group of the cluster: none'
    >>> observation_error(Observation(exact=True), names)
    'exact is only for traces; expected each value that was asked for, or null'
    """
    if observation.exact or observation.whole_tree:
        name = "exact" if observation.exact else "whole_tree"
        return f"{name} is only for traces; expected each value that was asked for, or null"
    return _first_error(observation_faults(observation, names))


def _first_error(found: Iterator[LocatedFault]) -> str | None:
    for location, fault in found:
        return f"{fault.came} at {format_location(location)}; expected {fault.allowed}"
    return None


MAX_NOISE_LINES = 100
MAX_NOISE_BYTES = 64 * 1024
MAX_NOISE_KEPT = 1000

_SETTLE_S = 0.3
_SILENCE = 0.1
"""The share of the timeout that may pass in silence after an invalid first response."""

_PROTOCOL_ONLY = "write only protocol messages to standard output, and log to standard error"


class RpcClient:
    """The JSON-RPC exchange with one adapter process. Request IDs start at 1.

    Args:
        process: the running adapter.
        noise: receives a fault for each ignored line that is not a response.
        timeout_s: how many seconds each response may take.
        invalid: the faults for invalid responses in this run, to which it adds.
    """

    def __init__(
        self, process: AdapterProcess, noise: list[Fault], timeout_s: float, invalid: list[Fault]
    ) -> None:
        """Start with no request sent."""
        self.process = process
        self._noise = noise
        self._timeout_s = timeout_s
        self._invalid = invalid
        self._number = 0
        self._taken_from_log = 0

    def response(self, method: str, parameters: Parameters) -> Response | Fault:
        """Send a request, and return its response or the fault that prevented one."""
        self._number += 1
        request = encode_request(self._number, method, parameters)
        self.process.send(request)
        deadline = time.monotonic() + self._timeout_s
        ignored: list[str] = []
        size = 0
        reason = ""
        expects_null = method in {"reset", "shutdown"}
        while isinstance(line := self.process.take(self._line_deadline(deadline, reason)), bytes):
            response = decode_response(line, expects_null=expects_null)
            if response is not None and response.id == self._taken_from_log:
                continue  # already extracted from a line of log output
            if response is not None:
                return self._check_id(response, method)
            text, response = self._split_noise(line, expects_null=expects_null)
            ignored.append(text)
            self._record_noise(method, text)
            if response is not None:
                return response
            if why := why_not_a_response(line, self._number):
                reason = f"{quoted(text)} is not a JSON-RPC response: {why}"
            size += len(line)
            if len(ignored) > MAX_NOISE_LINES or size > MAX_NOISE_BYTES:
                cause = reason or f"received {_describe_noise(ignored)}"
                detail = f"no response in {size} bytes of output; {cause}"
                return Fault(
                    FaultKind.FLOODS, method, detail, _SCHEMA if reason else _PROTOCOL_ONLY
                )
        fault = self._no_response(method, line, ignored)
        if len(request) > _LONG_REQUEST_BYTES and fault.kind is not FaultKind.FLOODS:
            advice = (
                f"{fault.advice}; the unanswered request has {len(request):,} bytes, so check "
                "that the adapter can read such a long line"
            )
            fault = Fault(fault.kind, method, fault.detail, advice)
        if reason and fault.kind is FaultKind.GARBAGE:
            advice = (
                f"{_SCHEMA}; no valid one followed within {self._patience_s:g} s (see --timeout)"
            )
            fault = Fault(FaultKind.GARBAGE, method, reason, advice if line is None else _SCHEMA)
            self._invalid.append(fault)
        return fault

    def _line_deadline(self, deadline: float, reason: str) -> float:
        """Return the deadline for the next line. `reason` is that of an invalid response so far."""
        return min(deadline, time.monotonic() + self._patience_s) if reason else deadline

    @property
    def _patience_s(self) -> float:
        """How long to wait after an invalid response, which may have been a line of logging."""
        if self._invalid:  # One such wait was in vain already.
            return _SETTLE_S
        return self._timeout_s * (_SILENCE if self._number == 1 else 1)

    def _split_noise(self, line: bytes, *, expects_null: bool) -> tuple[str, Response | None]:
        """Split a non-protocol line into its text and the awaited response, if that follows it."""
        parted = split_trailing_response(line, expects_null=expects_null)
        if parted is None or parted[1].id != self._number:
            return line[:_SHOWN_BYTES].decode(errors="replace"), None
        self._taken_from_log = self._number
        return parted

    def _check_id(self, response: Response, method: str) -> Response | Fault:
        """Return the response if it matches the last request, otherwise a fault."""
        if response.id == self._number or response.is_error_without_id:
            return response
        detail = f"the response has id {response.id!r:.40}; expected {self._number}"
        advice = "respond to each request once, in order, with the id of the request"
        return Fault(FaultKind.OUT_OF_ORDER, method, detail, advice)

    def _no_response(self, method: str, came: EndOfLines | None, ignored: list[str]) -> Fault:
        """Return the fault for closed output, an overlong line or a timeout."""
        if came is EndOfLines.TOO_LONG:
            detail = f"an output line is longer than {MAX_LINE_BYTES} bytes"
            return Fault(FaultKind.FLOODS, method, detail, "send shorter responses")
        status = self.process.exit_status(_SETTLE_S) if came is EndOfLines.CLOSED else None
        if ignored and not status:
            detail = f"no response; received {_describe_noise(ignored)}"
            slow = "; if the adapter is slow, increase --timeout" if came is None else ""
            return Fault(FaultKind.GARBAGE, method, detail, _PROTOCOL_ONLY + slow)
        if came is None:
            detail = f"no response within {self._timeout_s:g} s"
            return Fault(
                FaultKind.HANGS,
                method,
                detail,
                "check that the adapter flushes each response, or increase --timeout",
            )
        if status is None:
            detail = "the adapter closed its standard output but is still running"
            return Fault(FaultKind.HANGS, method, detail, "keep standard output open")
        wrote = f"; standard output: {cut(ignored[0])}" if ignored else ""
        detail = f"the adapter exited with status {status} before responding{wrote}"
        advice = "check the adapter's standard error for the cause"
        return Fault(FaultKind.CRASHED, method, detail, advice)

    def _record_noise(self, method: str, text: str) -> None:
        """Record a line of output that is not a response."""
        if len(self._noise) < MAX_NOISE_KEPT:
            self._noise.append(Fault(FaultKind.GARBAGE, method, cut(text), _PROTOCOL_ONLY))


_SHOWN_BYTES = 400
_LONG_REQUEST_BYTES = 1024
"""The smallest common limit on the length of a line."""


def _describe_noise(ignored: list[str]) -> str:
    """Describe non-protocol output by its number of lines and its first line.

    >>> _describe_noise(["ready", "waiting"]), _describe_noise(["ready"])
    ('2 lines that are not JSON-RPC, starting with "ready"', 'a line that is not JSON-RPC: "ready"')
    """
    first = quoted(ignored[0])
    if len(ignored) == 1:
        return f"a line that is not JSON-RPC: {first}"
    return f"{len(ignored)} lines that are not JSON-RPC, starting with {first}"


MAX_PROCESSES_SHOWN = 5


_NO_CLUSTER = Cluster(CLUSTER_FORMAT, (), (), ())
_NO_EFFECT_CODES = (
    ErrorCode.METHOD_NOT_FOUND,
    ErrorCode.INVALID_PARAMS,
    ErrorCode.CANNOT_HAPPEN,
)
_SCHEMA = "make the response match adapter-1.schema.json"


class ProcessSystem:
    """A system under test that runs as a separate adapter process.

    `initialize` starts the process. A fatal fault terminates it with all its children, and
    `restart` or `initialize` starts a new one. `noise` collects a fault for each ignored line of
    standard output that was not a response.

    Args:
        command: the program and its arguments.
        timeout_s: how many seconds each answer may take.
        grace_s: how many seconds the process has to exit after SIGTERM.
    """

    def __init__(
        self, command: Sequence[str], *, timeout_s: float = 60.0, grace_s: float = 2.0
    ) -> None:
        """Store the settings without starting the process."""
        self._command = tuple(command)
        self._timeout_s = timeout_s
        self._grace_s = grace_s
        self._running: RpcClient | None = None
        self._is_waiting = False
        self._last_observation = Observation()
        self._names = ClusterNames.of(_NO_CLUSTER)
        self.noise: list[Fault] = []
        self._invalid_responses: list[Fault] = []

    def initialize(self) -> Capabilities:
        """Start the process if necessary, and return its capabilities."""
        if self._running is None:
            self._start()
        asked = InitializeParams(ADAPTER_PROTOCOL, version("clusckpt"))
        capabilities = self._ask("initialize", asked, Capabilities)
        named = Implementation(
            cut(capabilities.implementation.name), cut(capabilities.implementation.version)
        )
        return msgspec.structs.replace(capabilities, implementation=named)

    def restart(self) -> Capabilities:
        """Terminate the adapter, then start and initialize a new one. Call `reset` next."""
        self._end()
        return self.initialize()

    def reset(self, start: ResetParams) -> None:
        """Set up the initial state of a program."""
        if self._running is not None:
            self._running.process.forget_errors()
        flat = msgspec.structs.replace(start, cluster=without_dependency_sets(start.cluster))
        self._ask("reset", flat, type(None))
        self._names = ClusterNames.of(start.cluster)

    def call(self, event: AnyEvent) -> Answer:
        """Make a call and return its validated answer."""
        method = type(event).__name__
        answer = self._ask(method, event_parameters(event), Answer)
        self._check(method, answer_error(answer))
        self._names.learn(event)
        return answer

    def observe(self, wanted: ObserveParams) -> Observation:
        """Request an observation and validate it."""
        observation = self._ask("observe", wanted, Observation)
        # Most keys are as in the last observation, whose values were valid.
        news = {
            node: {k: None if last.get(k) == values else values for k, values in tree.items()}
            for node, tree in observation.registry.items()
            for last in [self._last_observation.registry.get(node, {})]
        }
        changed = msgspec.structs.replace(observation, registry=news)
        self._check("observe", observation_error(changed, self._names))
        self._last_observation = observation
        return observation

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """Request the names of the direct subkeys of a key."""
        return self._ask(LIST_SUBKEYS, ListSubkeysParams(node, key), list[str])

    def excludes(self, key: str, name: str, value: WrittenValue) -> bool:
        """Ask whether tests must leave a value out."""
        return self._ask(EXCLUDES, ExcludesParams(key, name, value), bool)

    def error_lines(self) -> tuple[str, ...]:
        """Return the last lines that the adapter has written to standard error since its reset."""
        return self._running.process.error_lines() if self._running else ()

    def close(self) -> None:
        """Send `shutdown`, then terminate the adapter and all its children.

        Raises:
            SystemFault: after cleanup, if the shutdown failed or left child processes running.
        """
        if self._running is None:
            return
        try:
            self._shut_down(self._running.process)
        finally:
            self._end()

    def _shut_down(self, process: AdapterProcess) -> None:
        # After Ctrl-C an answer is still due. The end of input lets the adapter clean up.
        if not self._is_waiting:
            self._ask("shutdown", {}, type(None))
        process.close_input()
        status = process.exit_status(self._timeout_s)
        if status is None:
            detail = f"the adapter was still running {self._timeout_s:g} s after its response"
            raise SystemFault(
                Fault(FaultKind.HANGS, "shutdown", detail, "exit after responding to shutdown")
            )
        if left := process.left_behind(_SETTLE_S):
            processes = ", ".join(
                f"{survivor.pid} ({cut(survivor.command)})"
                for survivor in left[:MAX_PROCESSES_SHOWN]
            )
            detail = (
                f"{len(left)} processes were still running after the adapter exited: {processes}"
            )
            advice = "stop all child processes before the adapter exits"
            raise SystemFault(Fault(FaultKind.LEFT_BEHIND, "shutdown", detail, advice))

    def _start(self) -> None:
        try:
            process = AdapterProcess(self._command, self._grace_s)
        except (OSError, ValueError, IndexError) as error:
            raise SystemFault(not_started(self._command, error)) from error
        self._running = RpcClient(process, self.noise, self._timeout_s, self._invalid_responses)

    def _end(self) -> None:
        running = self._running
        self._running = None
        if running is not None:
            running.process.end()

    def _ask[T](self, method: str, parameters: Parameters, kind: type[T]) -> T:
        """Send a request and decode its result; any fault but a refusal ends the process."""
        if self._running is None:
            detail = "the adapter is not running"
            raise SystemFault(Fault(FaultKind.NOT_STARTED, method, detail, "call initialize first"))
        self._is_waiting = True
        response = self._running.response(method, parameters)
        self._is_waiting = False
        if isinstance(response, Fault):
            raise self._fatal(response)
        if response.error is not None:
            code = response.error.code
            message = cut(response.error.message, MAX_ADAPTER_CHARACTERS)
            is_refusal = _kind_of(code) is FaultKind.UNSUPPORTED and method == "reset"
            detail = message if is_refusal and message else f"error {code}: {message}"
            output = () if code in _NO_EFFECT_CODES else self.error_lines()
            advice = _error_advice(code, method)
            raise SystemFault(Fault(_kind_of(code), method, detail, advice, output))
        try:
            return decode_result(response, kind)
        except InvalidResult as error:
            raise self._wrong(method, str(error)) from error

    def _check(self, method: str, wrong: str | None) -> None:
        if wrong is not None:
            raise self._wrong(method, wrong)

    def _wrong(self, method: str, detail: str) -> SystemFault:
        return self._fatal(Fault(FaultKind.WRONG_ANSWER, method, detail, _SCHEMA))

    def _fatal(self, fault: Fault) -> SystemFault:
        """Terminate the adapter, and return the fault with the end of its standard error."""
        if self._running is not None:
            process = self._running.process
            process.group.end(self._grace_s)
            if errors := process.last_errors():
                detail = f"{fault.detail}; standard error: {errors}"
                fault = replace(fault, detail=detail, output=process.error_lines())
        self._end()
        return SystemFault(fault)


def _kind_of(code: int) -> FaultKind:
    """Map a JSON-RPC error code to a kind of fault."""
    return FaultKind.UNSUPPORTED if code in _NO_EFFECT_CODES else FaultKind.REFUSES


def _error_advice(code: int, method: str) -> str:
    """Return the hint for a JSON-RPC error. Only an unknown call does not belong in `calls`."""
    if code != ErrorCode.METHOD_NOT_FOUND:
        return "fix the cause that the adapter's message names, then run again"
    if method in {"initialize", "reset", "observe", "shutdown"}:
        return "implement this method; every adapter needs it"
    return "implement this call, or remove it from `calls`"


def event_parameters(event: AnyEvent) -> dict[str, Any]:
    """Return the JSON-RPC parameters of an event: its fields, without the call name.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> event_parameters(NodeCrash("N1"))
    {'node': 'N1'}
    """
    parameters: dict[str, Any] = msgspec.to_builtins(event)
    return {name: value for name, value in parameters.items() if name != "call"}
