"""Prompt a person until an answer is valid, and save the answers in a session file.

The file has one JSON object per line, with a question and its answer. An interrupted session
resumes from it without repeating answered questions.

An answer that is undone may already have been used. The caller therefore restarts its work, and the
earlier answers are replayed without prompting.
"""

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO, Final, NoReturn

import msgspec

from clusckpt.files.atomic_write import write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import cut, escaped, quoted
from clusckpt.testkit.systems.command_lines import SET_REQUIRED_PARAMETERS
from clusckpt.testkit.systems.reg_query import KEY_PREFIX

MAX_ANSWER_LENGTH: Final = 64 * 1024
MAX_ATTEMPTS: Final = 100
_MAX_SESSION_BYTES: Final = 64 * 1024 * 1024

BACK: Final = "back"
"""The input that undoes the previous answer."""

_REWORDED: Final = {
    "its status, once nothing is pending? 0 if it succeeded, a number": (
        "Wait until nothing is pending, then enter the status: 0 for success, an error number"
    ),
    "with commas between them": "separated by commas",
    ": the value ": ": what is the value ",
    "? text in double quotes": "? Enter text in double quotes",
    "What you noted them as": "Enter the label that you gave them",
    "its keys? As a list": "which keys are listed? Enter a JSON list",
    "with a program of yours": "from your own program",
    "others could go as well": "the cmdlet could remove other checkpoints",
    "Where-Object Name -EQ ": "Where-Object Name -eq ",
    "'Generic Application' -- ": f"'Generic Application'{SET_REQUIRED_PARAMETERS} -- ",
}
"""Phrases in the questions of earlier versions, and their current wording.

Session files store the text of each question, so rewording a question needs an entry here.
"""

Check = Callable[[str], str | None]
"""A validator: returns None for a valid answer, otherwise a description of what is expected."""


class SessionEnded(Exception):
    """The input ended, or the person gave no valid answer within the attempt limit."""


class AnswerUndone(UnusableInput):
    """The person undid the last answer. Call `Dialogue.rewind` to ask that question again."""

    def __init__(self, session: Path | None) -> None:
        """Include a hint on how to resume, in case no caller handles the exception."""
        came = f'"{BACK}", which undid the last answer'
        advice = "run the same command again to continue from that question"
        super().__init__(str(session or "the console"), None, came, "another answer", advice)


class SavedAnswer(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One line of a session file: a question and its answer."""

    question: str
    answer: str


class Dialogue:
    r"""A resumable series of questions and answers over two text streams.

    Args:
        answers: the input stream, with one answer per line.
        questions: the output stream.
        session: the session file, or None to save nothing.

    Raises:
        UnusableInput: if there is a session file that cannot be read.

    >>> from io import StringIO
    >>> questions = StringIO()
    >>> dialogue = Dialogue(StringIO("seven\n7\n"), questions)
    >>> dialogue.ask("How many?", lambda answer: None if answer.isdigit() else "a number")
    '7'
    >>> questions.getvalue().splitlines()
    ['How many?', '> invalid answer "seven"; expected a number', '> ']
    """

    def __init__(self, answers: IO[str], questions: IO[str], session: Path | None = None) -> None:
        """Load the answers from the session file, if it exists."""
        self._answers = answers
        self._questions = questions
        self._session = session
        self._known = list(_load_session(session))
        self._pending_lines: list[str] = []
        self._ended = ""
        self.asked = 0

    @property
    def resume_hint(self) -> str:
        """The instruction for resuming a session that has ended."""
        if self._session is None:
            return "start again and answer in the form that each question asks for"
        file = escaped(str(self._session))
        named = f'"{file}"' if " " in file else file
        return f"run the same command with --console {named}"

    def tell(self, text: str) -> None:
        """Queue an instruction for the next question. It is dropped if that answer is replayed."""
        self._pending_lines.append(text)

    def rewind(self, asked: int) -> bool:
        """Go back to just after `asked` questions. Return False if one of those has no answer."""
        if asked > len(self._known):
            return False
        self.asked = asked
        self._pending_lines.clear()
        return True

    def ask(self, question: str, check: Check) -> str:
        """Return the saved answer to a question, or prompt for one.

        Args:
            question: the text of the question, which must be the same in every session.
            check: the validator for the answer.

        Raises:
            SessionEnded: if no valid answer is given.
            AnswerUndone: if the person undoes the previous answer.
            UnusableInput: if the saved answer does not fit, or the file cannot be written.
        """
        instructions = self._pending_lines
        self._pending_lines = []
        if self.asked < len(self._known):
            answered = self._known[self.asked]
            self._check_saved(answered, question, check)
        else:
            if not self._ended:
                self._write(*instructions, question)
            answered = SavedAnswer(question, self._read_valid(check))
            self._record(answered)
        self.asked += 1
        return answered.answer

    def _read_valid(self, check: Check) -> str:
        for _ in range(MAX_ATTEMPTS):
            answer = self._read_answer()
            if answer == BACK:
                self._undo()
            elif answer:
                allowed = check(answer) if len(answer) <= MAX_ANSWER_LENGTH else "a shorter answer"
                if allowed is None:
                    return answer
                self._write(f"invalid answer {quoted(answer)}; expected {allowed}")
        return self._end(f"no valid answer after {MAX_ATTEMPTS} attempts")

    def _read_answer(self) -> str:
        """Read one line, or pasted `reg query` output that ends with two empty lines."""
        line = self._line("> ")
        if not line.startswith(KEY_PREFIX):
            return line.strip()
        lines = [line]
        size = len(line)
        while size <= MAX_ANSWER_LENGTH and any(lines[-2:]):
            lines.append(
                line := self._line("" if line else "enter one more empty line to finish > ")
            )
            size += len(line)
        return "\n".join(lines).rstrip("\n")

    def _line(self, prompt: str) -> str:
        """Read a line without its terminator.

        After the end of input nothing more is read, because a terminal would accept further input.
        """
        if self._ended:
            raise SessionEnded(self._ended)
        self._questions.write(prompt)
        self._questions.flush()
        try:
            line = self._answers.readline(MAX_ANSWER_LENGTH + 2)
        except KeyboardInterrupt:
            line = ""
        return line.rstrip("\r\n") if line else self._end("end of input")

    def _end(self, reason: str) -> NoReturn:
        self._ended = reason
        self._write("", f"Stopped: {reason}. To continue, {self.resume_hint}")
        raise SessionEnded(reason)

    def _undo(self) -> None:
        """Remove the last answer, including from the session file."""
        if not self._known:
            self._write("there is no answer to undo")
            return
        self._known.pop()
        self._save()
        raise AnswerUndone(self._session)

    def _write(self, *lines: str) -> None:
        for line in lines:
            self._questions.write(f"{escaped(line)}\n")
        self._questions.flush()

    def _check_saved(self, answered: SavedAnswer, question: str, check: Check) -> None:
        is_same = question in {answered.question, _reworded(answered.question)}
        if is_same and check(answered.answer) is None:
            return
        came = (
            f"a saved answer that does not fit this run: {quoted(answered.answer)} to "
            f"{quoted(answered.question)}"
        )
        allowed = f"a valid answer to {quoted(question)}"
        advice = "use the options that the session was started with, or choose a new session file"
        raise UnusableInput(str(self._session), None, came, allowed, advice)

    def _record(self, answered: SavedAnswer) -> None:
        self._known.append(answered)
        self._save()

    def _save(self) -> None:
        if self._session is not None:
            lines = [msgspec.json.encode(saved) + b"\n" for saved in self._known]
            write_file(self._session, b"".join(lines), "--console")


def _reworded(question: str) -> str:
    """Return a question from an older session file in its current wording."""
    for old, new in _REWORDED.items():
        question = question.replace(old, new)
    return re.sub(
        r"Remove-ClusterCheckpoint (-ResourceName .+?) -CheckpointName (.+?) -Force",
        r"Get-ClusterCheckpoint \1 | Where-Object Name -eq \2 | Remove-ClusterCheckpoint -Force",
        question,
    )


def _load_session(session: Path | None) -> Iterator[SavedAnswer]:
    """Return the entries of a session file, or none if it does not exist yet."""
    if session is None or not session.exists():
        return iter(())
    try:
        with session.open("rb") as file:
            content = file.read(_MAX_SESSION_BYTES)
    except OSError as error:
        raise _unusable(session, error) from error
    return iter(
        [
            _parse_session_line(session, number, line)
            for number, line in enumerate(content.splitlines(), start=1)
        ]
    )


def _parse_session_line(session: Path, number: int, line: bytes) -> SavedAnswer:
    try:
        return msgspec.json.decode(line, type=SavedAnswer)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        came = f"an invalid session line ({cut(str(error))})"
        allowed = 'a line such as {"question": "…", "answer": "…"}'
        advice = "delete this line and all later lines, then resume"
        raise UnusableInput(str(session), number, came, allowed, advice) from error


def _unusable(session: Path, error: OSError) -> UnusableInput:
    came = f"an unreadable session file ({error.strerror or error})"
    allowed = "a readable and writable file, or a new file in an existing folder"
    return UnusableInput(str(session), None, came, allowed, "choose another session file")
