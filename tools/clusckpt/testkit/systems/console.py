"""Manual testing: prompt a person to make each call on a real cluster and enter the results."""

from collections.abc import Callable, Iterator
from importlib.metadata import version

from msgspec.structs import replace

from clusckpt.testkit.systems.command_lines import MANUAL_CALLS, command_line
from clusckpt.testkit.systems.console_view import ask_observation, status_fault
from clusckpt.testkit.systems.prompts import BACK, AnswerUndone, Check, Dialogue, SessionEnded
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.names import fold
from clusckpt_model.registry.serialization import describe_name
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    Answer,
    Capabilities,
    Implementation,
    Observable,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation

_NONE = "none"
_OBSERVES: tuple[Observable, ...] = (
    "states",
    "owners",
    "registry",
    "containers",
    "checkpoints",
)

_HINTS = (
    "",
    f"Type {BACK} to undo the last answer. Press Ctrl-C to stop; all answers are saved.",
    "When asked for a value, you can paste the output of reg query, followed by two empty lines.",
)


class ConsoleSystem:
    r"""A system under test that is operated by a person at a console.

    A person cannot observe stored copies or the bytes of output buffers. Instructions that need no
    answer are printed together with the next question.

    >>> from io import StringIO
    >>> from clusckpt_spec.formats.events import OnlineClusterResource
    >>> questions = StringIO()
    >>> system = ConsoleSystem(Dialogue(StringIO("0\n"), questions))
    >>> system.call(OnlineClusterResource("SQL"))
    Answer(returned=0, output=None, bytes_returned=None)
    >>> questions.getvalue().partition(" -- ")[0]
    "Step 1. OnlineClusterResource: Start-ClusterResource -Name 'SQL'"
    """

    def __init__(self, dialogue: Dialogue) -> None:
        """Use a dialogue to communicate with the person."""
        self._dialogue = dialogue
        self._calls = self._max_calls = 0
        self._nodes: tuple[str, ...] = ()
        self._down: set[str] = set()
        self._start: ResetParams | None = None
        self._hints_shown = False

    def initialize(self) -> Capabilities:
        """Declare every call except the internal steps of the Cluster service."""
        implementation = Implementation("a person at a console", version("clusckpt"))
        return Capabilities(ADAPTER_PROTOCOL, implementation, MANUAL_CALLS, _OBSERVES)

    def start_program(self, number: int, of: int, calls: int) -> None:
        """Show which program is starting."""
        self._max_calls = calls
        self._dialogue.tell("")
        self._dialogue.tell(f"Program {number} of {of}")

    def reset(self, start: ResetParams) -> None:
        """Print the instructions for setting up the cluster."""
        self._calls = 0
        self._nodes = start.cluster.nodes
        self._down.clear()
        again = " again, as for the previous program" if start == self._start else ""
        self._start = start
        self._dialogue.tell(f"Set up{again}:")
        for step in _setup_instructions(start):
            self._dialogue.tell(f"  {step}")
        if not self._hints_shown:
            self._hints_shown = True
            for line in _HINTS:
                self._dialogue.tell(line)

    def call(self, event: AnyEvent) -> Answer:
        """Print the instruction for a call, and ask for its status if it has one."""
        method = type(event).__name__
        if method not in MANUAL_CALLS:
            detail = "this is an internal step of the cluster service and cannot be called"
            fault = Fault(FaultKind.REFUSES, method, detail, "remove the call from the program")
            raise SystemFault(fault)
        self._calls += 1
        of = f" of {self._max_calls}" if self._max_calls else ""
        step = f"Step {self._calls}{of}. {method}: {command_line(event)}"
        if event.traits.origin != "request":
            self._note_nodes(event)
            self._dialogue.tell(step)
            return Answer()
        question = (
            f"{step} -- Wait until nothing is pending, then enter the status: 0 for success, "
            "an error number, a name such as ERROR_ALREADY_EXISTS, or none"
        )
        answer = self._ask(method, question, status_fault)
        return Answer(None if answer == _NONE else _parse_status(answer))

    def _note_nodes(self, event: AnyEvent) -> None:
        """Track which nodes are powered off, because they cannot be observed."""
        if isinstance(event, events.NodeCrash):
            self._down.add(fold(event.node))
        if isinstance(event, events.NodeJoin):
            self._down.discard(fold(event.node))

    def observe(self, wanted: ObserveParams) -> Observation:
        """Ask the person for each requested observation."""

        def ask(question: str, check: Check) -> str:
            return self._ask("observe", question, check)

        registry = self._up(wanted.registry)
        containers = self._up(wanted.containers)
        observable = replace(wanted, registry=registry, containers=containers)
        first = self._dialogue.asked
        while True:
            try:
                return ask_observation(ask, observable, self._nodes)
            except AnswerUndone:
                if not self._dialogue.rewind(first):
                    raise

    def run_with_undo[T](self, work: Callable[[], T]) -> T:
        """Run `work`, and restart it whenever the person undoes an answer.

        Earlier answers are replayed without asking again.
        """
        while True:
            try:
                return work()
            except AnswerUndone:
                self._dialogue.rewind(0)
                self._start = None

    def _up[T](self, asked: dict[str, T]) -> dict[str, T]:
        return {node: request for node, request in asked.items() if fold(node) not in self._down}

    def close(self) -> None:
        """Do nothing. The cluster is left as it is."""

    def _ask(self, method: str, question: str, check: Check) -> str:
        try:
            return self._dialogue.ask(question, check)
        except SessionEnded as error:
            fault = Fault(FaultKind.REFUSES, method, str(error), self._dialogue.resume_hint)
            raise SystemFault(fault) from error


def _parse_status(answer: str) -> int | str:
    return answer if answer.startswith(("ERROR_", "NTE_", "UNSPECIFIED_")) else int(answer, 0)


def _setup_instructions(start: ResetParams) -> Iterator[str]:
    """Yield the setup instructions for an initial state."""
    cluster = start.cluster
    bits = "" if cluster.platform == "x64" else " running 32-bit Windows"
    yield f"a cluster with the nodes {', '.join(cluster.nodes)}{bits}, all of them up"
    for group in cluster.groups:
        owner = "" if group.owner is None else f", owned by {group.owner}"
        yield f"the group {group.name}{owner}"
    for resource in cluster.resources:
        needs = ", ".join(resource.dependencies) or "nothing"
        roots = [f"{root.key} ({root.view} view)" for root in resource.registry_checkpoints]
        kept = ", ".join([*roots, *resource.crypto_checkpoints]) or "none"
        hosts = (
            "every node"
            if resource.possible_owners is None
            else ", ".join(resource.possible_owners)
        )
        yield (
            f"the resource {resource.name} in {resource.group}, offline; depends on: "
            f"{needs}; possible owners: {hosts}; checkpoints: {kept}"
        )
    for node, tree in start.registry.items():
        for key, values in tree.items():
            shown = ", ".join(
                f"{describe_name(name)} = {value!r}" for name, value in values.items()
            )
            yield f"on {node} the key HKLM\\{key}: {shown or 'no values'}"
    for node, containers in start.containers.items():
        for text, keys in containers.items():
            yield f"on {node} the machine key container {text}; label its keys {keys}"
