"""A live process as a system under test: an adapter that speaks `clusckpt-adapter/1`."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from importlib.metadata import version
from typing import Any, TypeVar

import msgspec

from clusckpt.files.key_checks import bytes_fault
from clusckpt.files.locations import Found, spelled
from clusckpt.files.messages import closest, cut, did_you_mean, quoted, shown
from clusckpt.files.trace_checks import ClusterNames, observation_faults
from clusckpt.testkit.systems.adapter_process import AdapterProcess, End
from clusckpt.testkit.systems.launch_errors import not_started
from clusckpt.testkit.systems.rpc import (
    LONGEST_LINE,
    ErrorCode,
    Parameters,
    Response,
    decoded_response,
    encoded_request,
    response_behind_text,
)
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    Answer,
    Capabilities,
    Implementation,
    InitializeParams,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import LEAST_STATUS, MOST_STATUS, Observation

T = TypeVar("T")


class WrongResult(ValueError):
    """The result of a response is not what the result of its method must be."""


def decoded_result(response: Response, kind: type[T]) -> T:
    """Decode the result of a response.

    Raises:
        WrongResult: if it is not of that kind.

    >>> from clusckpt.testkit.systems.rpc import decoded_response
    >>> response = decoded_response(b'{"jsonrpc": "2.0", "id": 1, "result": {"returned": 5}}')
    >>> decoded_result(response, Answer)
    Answer(returned=5, output=None, bytes_returned=None)
    """
    raw = response.result
    if isinstance(raw, msgspec.UnsetType):
        message = "the response has no result"
        raise WrongResult(message)
    try:
        result = msgspec.json.decode(raw, type=kind)
        fields = msgspec.json.decode(raw)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise WrongResult(cut(str(error))) from error
    if isinstance(result, msgspec.Struct) and (wrong := _misspelt(fields, result)):
        raise WrongResult(wrong)
    return result


def _misspelt(fields: dict[str, object], result: msgspec.Struct) -> str | None:
    """Say which field is most likely a misspelt one; others that nobody knows are passed over."""
    known = result.__struct_fields__
    for name in fields.keys() - set(known):
        if meant := closest(name, known):
            return f"unknown field {shown(name)} (did you mean {quoted(meant)}?)"
    return None


def checked_answer(answer: Answer) -> str | None:
    """Say what is wrong with an answer: its status is of 32 bits or known, its bytes are whole.

    >>> checked_answer(Answer("ERROR_SUCESS"))
    'unknown status "ERROR_SUCESS" (did you mean "ERROR_SUCCESS"?)'
    """
    returned = answer.returned
    advice = "return a 32-bit status number, a status name, or null"
    if isinstance(returned, str) and returned not in Status.__members__:
        advice = did_you_mean(returned, Status.__members__, advice)
        return f"unknown status {shown(returned)} ({advice})"
    if isinstance(returned, int) and not LEAST_STATUS <= returned <= MOST_STATUS:
        return f"status {cut(str(returned))} is out of range ({advice})"
    fault = bytes_fault(answer.output)
    return None if fault is None else f"{fault.came} at output; expected {fault.allowed}"


def checked_observation(observation: Observation, names: ClusterNames) -> str | None:
    """Say what is wrong with an observation, beyond its structure: names, states, keys, bytes.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
    >>> names = ClusterNames.of(Cluster(CLUSTER_FORMAT, ("N1",), (), ()))
    >>> checked_observation(Observation(owners={"G": "N1"}), names)
    'unknown group "G" at owners.G; expected a group of the cluster: none'
    """
    return _first(observation_faults(observation, names))


def _first(found: Iterator[Found]) -> str | None:
    for location, fault in found:
        return f"{fault.came} at {spelled(location)}; expected {fault.allowed}"
    return None


MOST_NOISE_LINES = 100
MOST_NOISE_BYTES = 64 * 1024
MOST_NOISE_KEPT = 1000

_SETTLE_S = 0.3
_SILENCE = 0.1
"""The part of its time that a program may be silent after a log, before its first answer."""

_PROTOCOL_ONLY = "write only protocol messages to standard output, and log to standard error"


class Conversation:
    """The requests to one process, numbered from 1.

    Args:
        process: the running adapter.
        noise: takes a fault for each line that is no response and is passed over.
        timeout_s: how many seconds each response may take.
    """

    def __init__(self, process: AdapterProcess, noise: list[Fault], timeout_s: float) -> None:
        """Begin with nothing asked."""
        self.process = process
        self._noise = noise
        self._timeout_s = timeout_s
        self._number = 0
        self._taken_from_log = 0

    def response(self, method: str, parameters: Parameters) -> Response | Fault:
        """Ask, and wait for the response or for the fault that there is none."""
        self._number += 1
        self.process.send(encoded_request(self._number, method, parameters))
        deadline = time.monotonic() + self._timeout_s
        heard: list[str] = []
        size = 0
        while isinstance(line := self.process.take(self._patience(deadline, heard)), bytes):
            response = decoded_response(line)
            if response is not None and response.id == self._taken_from_log:
                continue  # the log had shown it before it was written
            if response is not None:
                return self._in_order(response, method)
            text, response = self._parted(line)
            heard.append(text)
            self._hear(method, text)
            if response is not None:
                return response
            size += len(line)
            if len(heard) > MOST_NOISE_LINES or size > MOST_NOISE_BYTES:
                detail = f"no response in {size} bytes of output; received {_told(heard)}"
                return Fault(FaultKind.FLOODS, method, detail, _PROTOCOL_ONLY)
        return self._no_response(method, line, heard)

    def _patience(self, deadline: float, heard: list[str]) -> float:
        """Until when to wait for the next line.

        What logs before its first answer and then falls silent is most likely no adapter: a server
        that waits for connections, a program that waits for a person. Whoever needs a longer start
        can be given more time. Once the first request has been answered, a log and silence are a
        slow call, which has all its time.
        """
        if self._number > 1 or not heard:
            return deadline
        return min(deadline, time.monotonic() + self._timeout_s * _SILENCE)

    def _parted(self, line: bytes) -> tuple[str, Response | None]:
        """The text of a line that is no response, and the awaited response if one stands behind."""
        parted = response_behind_text(line)
        if parted is None or parted[1].id != self._number:
            return line[:_SHOWN_BYTES].decode(errors="replace"), None
        self._taken_from_log = self._number
        return parted

    def _in_order(self, response: Response, method: str) -> Response | Fault:
        """The response, if it is that to the last request."""
        if response.id == self._number or response.refuses_unread:
            return response
        detail = f"the response has id {response.id!r:.40}; expected {self._number}"
        advice = "respond to each request once, in order, with the id of the request"
        return Fault(FaultKind.OUT_OF_ORDER, method, detail, advice)

    def _no_response(self, method: str, came: End | None, heard: list[str]) -> Fault:
        """What came instead of a response: the end of the output, too long a line, or nothing."""
        if came is End.TOO_LONG:
            detail = f"an output line is longer than {LONGEST_LINE} bytes"
            return Fault(FaultKind.FLOODS, method, detail, "send shorter responses")
        status = self.process.exit_status(_SETTLE_S) if came is End.CLOSED else None
        if heard and not status:
            detail = f"no response; received {_told(heard)}"
            return Fault(FaultKind.GARBAGE, method, detail, _PROTOCOL_ONLY)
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
        wrote = f"; standard output: {cut(heard[0])}" if heard else ""
        detail = f"the adapter exited with status {status} before responding{wrote}"
        advice = "check the adapter's standard error for the cause"
        return Fault(FaultKind.CRASHED, method, detail, advice)

    def _hear(self, method: str, text: str) -> None:
        """Note text that is no response."""
        if len(self._noise) < MOST_NOISE_KEPT:
            self._noise.append(Fault(FaultKind.GARBAGE, method, cut(text), _PROTOCOL_ONLY))


_SHOWN_BYTES = 400


def _told(heard: list[str]) -> str:
    """The lines that are no response, by their number and the text of the first.

    >>> _told(["ready", "waiting"]), _told(["ready"])
    ('2 lines that are not JSON-RPC, starting with "ready"', 'a line that is not JSON-RPC: "ready"')
    """
    first = quoted(heard[0])
    if len(heard) == 1:
        return f"a line that is not JSON-RPC: {first}"
    return f"{len(heard)} lines that are not JSON-RPC, starting with {first}"


MOST_SHOWN = 5


_NO_CLUSTER = Cluster(CLUSTER_FORMAT, (), (), ())
_NOTHING_HAPPENED = (
    ErrorCode.METHOD_NOT_FOUND,
    ErrorCode.INVALID_PARAMS,
    ErrorCode.CANNOT_HAPPEN,
)
_SCHEMA = "make the response match adapter-1.schema.json"


class ProcessSystem:
    """An adapter in a process of its own.

    `initialize` starts the process; after a fault the process has been ended, with all that it
    started, and `restart` (or `initialize`) starts another. `noise` has a fault for each line on
    standard output that was no answer and was passed over.

    Args:
        command: the program and its arguments.
        timeout_s: how many seconds each answer may take.
        grace_s: the seconds that it has to end when it is asked to (SIGTERM).
    """

    def __init__(
        self, command: Sequence[str], *, timeout_s: float = 60.0, grace_s: float = 2.0
    ) -> None:
        """Remember how to start it."""
        self._command = tuple(command)
        self._timeout_s = timeout_s
        self._grace_s = grace_s
        self._running: Conversation | None = None
        self._is_waiting = False
        self._names = ClusterNames.of(_NO_CLUSTER)
        self.noise: list[Fault] = []

    def initialize(self) -> Capabilities:
        """Start the process if none runs, and ask who it speaks for and what it has."""
        if self._running is None:
            self._start()
        asked = InitializeParams(ADAPTER_PROTOCOL, version("clusckpt"))
        able = self._ask("initialize", asked, Capabilities)
        named = Implementation(cut(able.implementation.name), cut(able.implementation.version))
        return msgspec.structs.replace(able, implementation=named)

    def restart(self) -> Capabilities:
        """End whatever runs, start the adapter anew and initialize it; `reset` comes next."""
        self._end()
        return self.initialize()

    def reset(self, start: ResetParams) -> None:
        """Have the cluster set up as it is to stand at the start of a program."""
        self._ask("reset", start, type(None))
        self._names = ClusterNames.of(start.cluster)

    def call(self, event: AnyEvent) -> Answer:
        """Have a call made, and tell what it returned."""
        method = type(event).__name__
        answer = self._ask(method, event_parameters(event), Answer)
        self._check(method, checked_answer(answer))
        self._names.learn(event)
        return answer

    def observe(self, wanted: ObserveParams) -> Observation:
        """Have the cluster looked at."""
        observation = self._ask("observe", wanted, Observation)
        self._check("observe", checked_observation(observation, self._names))
        return observation

    def close(self) -> None:
        """Ask it to shut down, and end it with everything that it has started.

        Raises:
            SystemFault: when all has ended, if it did not shut down as it should, or left
                children behind (LEFT_BEHIND).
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
            told = ", ".join(f"{one.pid} ({cut(one.command)})" for one in left[:MOST_SHOWN])
            detail = f"{len(left)} processes were still running after the adapter exited: {told}"
            advice = "stop all child processes before the adapter exits"
            raise SystemFault(Fault(FaultKind.LEFT_BEHIND, "shutdown", detail, advice))

    def _start(self) -> None:
        try:
            process = AdapterProcess(self._command, self._grace_s)
        except (OSError, ValueError, IndexError) as error:
            raise SystemFault(not_started(self._command, error)) from error
        self._running = Conversation(process, self.noise, self._timeout_s)

    def _end(self) -> None:
        running, self._running = self._running, None
        if running is not None:
            running.process.end()

    def _ask(self, method: str, parameters: Parameters, kind: type[T]) -> T:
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
            detail = f"error {response.error.code}: {cut(response.error.message)}"
            advice = "if the adapter does not support this call, remove it from `calls`"
            raise SystemFault(Fault(_kind_of(response.error.code), method, detail, advice))
        try:
            return decoded_result(response, kind)
        except WrongResult as error:
            raise self._wrong(method, str(error)) from error

    def _check(self, method: str, wrong: str | None) -> None:
        if wrong is not None:
            raise self._wrong(method, wrong)

    def _wrong(self, method: str, detail: str) -> SystemFault:
        return self._fatal(Fault(FaultKind.WRONG_ANSWER, method, detail, _SCHEMA))

    def _fatal(self, fault: Fault) -> SystemFault:
        """A fault that ends the process, with the last that it wrote to standard error."""
        if self._running is not None:
            process = self._running.process
            process.group.end(self._grace_s)
            if errors := process.last_errors():
                fault = replace(fault, detail=f"{fault.detail}; standard error: {errors}")
        self._end()
        return SystemFault(fault)


def _kind_of(code: int) -> FaultKind:
    """What an error of JSON-RPC says, by its number."""
    return FaultKind.UNSUPPORTED if code in _NOTHING_HAPPENED else FaultKind.REFUSES


def event_parameters(event: AnyEvent) -> dict[str, Any]:
    """The parameters with which an event is called: its fields, without its name.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> event_parameters(NodeCrash("N1"))
    {'node': 'N1'}
    """
    parameters: dict[str, Any] = msgspec.to_builtins(event)
    return {name: value for name, value in parameters.items() if name != "call"}
