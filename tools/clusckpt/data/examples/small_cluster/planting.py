"""The command-line options that enable a planted bug or a valid variant in every process."""

import argparse

from . import rules
from .bugs import BUGS
from .oddities import ODDITIES
from .planted import plant


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add `--asynchronous` and the mutually exclusive options `--bug` and `--odd`."""
    parser.add_argument(
        "--asynchronous",
        action="store_true",
        help="read a changed tree, then store it one delay later",
    )
    one = parser.add_mutually_exclusive_group()
    one.add_argument("--bug", choices=tuple(BUGS), help="enable a planted bug that violates a rule")
    one.add_argument("--odd", choices=tuple(ODDITIES), help="enable an unusual but valid behaviour")


def plant_chosen(chosen: argparse.Namespace) -> None:
    """Install the replacements that the command line selects in this process."""
    if chosen.asynchronous:
        rules.capture_by_timer = rules.capture_asynchronously
    if chosen.bug is not None:
        plant(BUGS, chosen.bug)
    if chosen.odd is not None:
        plant(ODDITIES, chosen.odd)


def arguments_of(chosen: argparse.Namespace) -> list[str]:
    """Return the arguments that select the same replacements in another process.

    >>> arguments_of(argparse.Namespace(bug="captures nothing", odd=None, asynchronous=False))
    ['--bug', 'captures nothing']
    """
    named = (("--bug", chosen.bug), ("--odd", chosen.odd))
    flags = ["--asynchronous"] if chosen.asynchronous else []
    return flags + [text for option, name in named if name is not None for text in (option, name)]
