"""Traces that cannot be read: each format tells them beside the verdicts on the others."""

from collections.abc import Sequence
from typing import Any
from xml.etree import ElementTree as ET

from rich.console import Console
from rich.markup import escape

from clusckpt.cli.app import tell
from clusckpt.files.errors import UnusableInput
from clusckpt.pages.junit import DECLARATION, clean


def show_unreadable(console: Console, unreadable: Sequence[UnusableInput]) -> None:
    """Write why each of them cannot be read."""
    for reason in unreadable:
        console.print(f"[red]unreadable[/red] {escape(reason.message)}")


def described_unreadable(unreadable: Sequence[UnusableInput]) -> dict[str, Any]:
    """The same as a field of a report, if there are any."""
    told = [
        {"trace": one.path, "got": one.came, "allowed": one.allowed, "next": one.advice}
        | ({} if one.line is None else {"line": one.line})
        for one in unreadable
    ]
    return {"unreadable": told} if told else {}


def with_errors(suite: str, unreadable: Sequence[UnusableInput]) -> str:
    """A JUnit suite with one case more, an error, for each of them."""
    if not unreadable:
        return suite
    whole = ET.fromstring(suite)  # noqa: S314 - our own document
    for count in ("tests", "errors"):
        whole.set(count, str(int(whole.get(count, "0")) + len(unreadable)))
    for one in unreadable:
        case = ET.SubElement(whole, "testcase", classname="clusckpt check", name=clean(one.path))
        ET.SubElement(case, "error", type="unreadable", message=clean(one.message))
    ET.indent(whole)
    return f"{DECLARATION}\n{ET.tostring(whole, encoding='unicode')}\n"


def warn_of_unreadable(unreadable: Sequence[UnusableInput]) -> None:
    """Tell them on standard error, as any input that cannot be used."""
    for reason in unreadable:
        tell(*reason.lines)
