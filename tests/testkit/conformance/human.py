"""A simulated console user who answers each question from the reference model."""

import io
import json
import re

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent

NAME = r"'((?:[^']|'')*)'"


class Human:
    """Both streams of a dialogue: what is written is read, and what is read is the answer.

    Args:
        system: what the person sees and does.
        patience: so many answers, then the person goes away.
        slips: how often an answer is nonsense at first.
    """

    def __init__(self, system: ModelSystem, *, patience: int = 10**6, slips: int = 0) -> None:
        """Sit down."""
        self._written = io.StringIO()
        self._system, self._patience, self._slips = system, patience, slips
        self._event: AnyEvent | None = None
        self._status = self._question = ""
        self.given = 0

    def sets_up(self, start: ResetParams) -> None:
        """Begin with a cluster as it is asked for."""
        self._system.reset(start)

    def does(self, event: AnyEvent) -> None:
        """Do what is asked for, and note the status."""
        returned = self._system.call(event).returned
        self._status = "none" if returned is None else str(returned)

    def readline(self, _size: int = -1, /) -> str:
        """The answer to the last question; nothing once the person has gone."""
        if self.given >= self._patience:
            return ""
        self.given += 1
        if self._slips:
            self._slips -= 1
            return "hm?\n"
        return f"{self._answer(self._question)}\n"

    def write(self, text: str, /) -> int:
        """Read what is asked; a prompt, or what was wrong with an answer, is no question."""
        if not text.startswith(("> ", "invalid answer ")):
            self._question = text
        return self._written.write(text)

    def flush(self) -> None:
        """What is written is read at once."""

    def isatty(self) -> bool:
        """No terminal."""
        return False

    def getvalue(self) -> str:
        """All that was written."""
        return self._written.getvalue()

    def _answer(self, question: str) -> str:
        if "enter the status" in question:
            return self._status
        return self._seen(question)

    def _seen(self, question: str) -> str:
        """What the model shows to somebody who looks."""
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
