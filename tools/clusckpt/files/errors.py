"""The exception for input that cannot be used."""

from clusckpt.messages.problems import InputProblem, described, hides_names
from clusckpt.messages.text import describe, escaped


class UnusableInput(InputProblem):
    """An input that cannot be used: where it is, what is wrong, and how to fix it.

    Args:
        path: The file, as the user named it.
        line: The line in it, counted from 1; None if the whole file is meant.
        came: What was found, as a noun phrase that names the problem.
        allowed: What was expected there, with the rule if one is broken.
        advice: What to do next.
        summary: A complete short message, for a problem that needs no more than that.

    >>> from clusckpt.files.errors import UnusableInput
    >>> error = UnusableInput("a.json", 3, "the number 7", "text", "put it in quotes")
    >>> print(error)
    a.json:3: got the number 7; allowed: text; next: put it in quotes
    >>> print(error.message)
    a.json:3: the number 7; expected text (put it in quotes)
    """

    quotes_input = True
    """False if the message has no name from a file, so that `--stand-ins` can print it."""

    def __init__(
        self, path: str, line: int | None, came: str, allowed: str, advice: str, summary: str = ""
    ) -> None:
        """Store each part separately, for use in reports."""
        super().__init__(path, line, came, allowed, advice)
        self.path = path
        self.line = line
        self.came = came
        self.allowed = allowed
        self.advice = advice
        self.summary = summary

    @property
    def place(self) -> str:
        """The file and line, as `a.json:3`."""
        return escaped(self.path) if self.line is None else f"{escaped(self.path)}:{self.line}"

    @property
    def brief(self) -> str:
        """The place and the problem, without advice."""
        return f"{self.place}: {self.summary or self.came}"

    @property
    def description(self) -> str:
        """The problem and its fix on one line, without the place."""
        return self.summary or describe(self.came, self.allowed, self.advice)

    @property
    def message(self) -> str:
        """The place, the problem and its fix on one line, for reports."""
        return f"{self.place}: {self.description}"

    @property
    def lines(self) -> tuple[str, ...]:
        """The message as the command line prints it: the problem, its details and any notes."""
        if self.summary:
            return (self.message,)
        parts = {"expected": self.allowed, "hint": self.advice}
        details = (f"  {label}: {text}" for label, text in parts.items() if text)
        notes = (*note.split("\n") for note in getattr(self, "__notes__", ()))
        return (f"{self.place}: {self.came}", *details, *notes)

    @property
    def printed(self) -> tuple[str, ...]:
        """The `lines`, or only the place while `--stand-ins` hides names."""
        if self.quotes_input and hides_names():
            return (described("", "unusable input", self.path, self.line),)
        return self.lines

    @property
    def labelled(self) -> str:
        """All parts on one line, each with its label."""
        return f"{self.place}: got {self.came}; allowed: {self.allowed}; next: {self.advice}"

    def __str__(self) -> str:
        """Return the short message if there is one, otherwise the labelled parts."""
        return self.message if self.summary else self.labelled
