"""A simulated console user who answers each question from the reference model."""

import io
import json
import re

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent

NAME = r"'((?:[^']|'')*)'"


class Human:
    """The console's output and input streams: writes are questions, and reads return answers.

    Args:
        system: the system that the user observes and operates.
        patience: the number of answers after which the user leaves.
        slips: how often the first answer is invalid.
    """

    def __init__(self, system: ModelSystem, *, patience: int = 10**6, slips: int = 0) -> None:
        """Start a simulated user."""
        self._written = io.StringIO()
        self._system, self._patience, self._slips = system, patience, slips
        self._event: AnyEvent | None = None
        self._status = self._question = ""
        self.given = 0

    def sets_up(self, start: ResetParams) -> None:
        """Set up the requested cluster."""
        self._system.reset(start)

    def does(self, event: AnyEvent) -> None:
        """Make the requested call, and record the status."""
        returned = self._system.call(event).returned
        self._status = "none" if returned is None else str(returned)

    def readline(self, _size: int = -1, /) -> str:
        """Return the answer to the last question, or nothing once the user has left."""
        if self.given >= self._patience:
            return ""
        self.given += 1
        if self._slips:
            self._slips -= 1
            return "hm?\n"
        return f"{self._answer(self._question)}\n"

    def write(self, text: str, /) -> int:
        """Record a question. Prompts and error messages are not questions."""
        if not text.startswith(("> ", "invalid answer ")):
            self._question = text
        return self._written.write(text)

    def flush(self) -> None:
        """Do nothing, because writes are not buffered."""

    def isatty(self) -> bool:
        """Return False: this is not a terminal."""
        return False

    def getvalue(self) -> str:
        """All that was written."""
        return self._written.getvalue()

    def _answer(self, question: str) -> str:
        if "enter the status" in question:
            return self._status
        return self._seen(question)

    def _seen(self, question: str) -> str:
        """Return what a user would observe in the model."""
        names = [one.replace("''", "'") for one in re.findall(NAME, question)]
        look = self._system.observe
        first = names[0]
        if "Get-ClusterResource" in question:
            states = look(ObserveParams(states=tuple(names))).states
            return ", ".join(states.get(name, "unseen") for name in names)
        if "OwnerNode" in question:
            owners = look(ObserveParams(owners=tuple(names))).owners
            return ", ".join(owners.get(name, "unseen") for name in names)
        if "Get-ClusterCheckpoint" in question:
            roots = look(ObserveParams(checkpoints=(first,))).checkpoints.get(first)
            return "unseen" if roots is None else json.dumps(roots)
        return self._on_a_node(question, *names[:2])

    def _on_a_node(self, question: str, node: str, path: str) -> str:
        if "container" in question:
            keys = self._system.observe(ObserveParams(containers={node: (path,)})).containers
            return (keys[node][path] or "absent") if node in keys else "unseen"
        key = path.removeprefix("HKLM\\")
        named = re.search(r"the value (.*)\? Enter text in double quotes", question)
        name = named[1] if named else "v"
        seen = self._system.observe(ObserveParams(registry={node: {key: (name,)}}))
        if node not in seen.registry:
            return "unseen"
        held = seen.registry[node][key]
        if held is None:
            return "no" if named is None else "no key"
        if named is None:
            return "yes"
        return "absent" if held[name] is None else json.dumps(held[name])
