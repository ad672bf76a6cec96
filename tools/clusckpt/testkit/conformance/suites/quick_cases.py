"""Load the test cases of the quick suite from `data/quick`.

A report names the suite that it ran, so any change to a case needs a new `SUITE` version. The cases
are stored as data, so that a change to a generator cannot change them.

Each case has its own groups, resources and keys, so that all of them share one reset and none
depends on another.
"""

import json
import tomllib
from collections.abc import Collection, Iterator, Sequence
from importlib.resources import files
from typing import Final

import msgspec

from clusckpt_spec.formats.cluster import Group, Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.formats.values import WrittenTree

SUITE: Final = "quick/4"
EARLIER_SUITES: Final = ("quick/1", "quick/2", "quick/3")
"""Suites whose runs this one resumes. It has all their cases, each with at least the same tests."""

BASIC_CALLS: Final = ("RegSetValueEx", "OnlineClusterResource")
"""What every case needs beside its own `needs`."""

LACKS_EVIDENCE: Final = "a pass needs"
"""Begins the `detail` of a case that ran without a violation, but counts as skipped."""

_STORED: Final = "an observation of stored copies"
"""The one entry of `needs_one_of` that is not the name of a call."""


class Case(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A named program. `needs` are the calls without which it is skipped.

    Its other calls are left out if the adapter lacks them. A pass also takes one of
    `needs_one_of`, without which the bugs that it is about cannot show. It still runs, for others.

    `disruption` is the `--allow` value that enables it. Cases with the same `stage` share a reset.
    An `optional` case is skipped if the adapter cannot set it up, and one that cannot be run
    `by_hand` is skipped in a console session. `since` is the version of the suite that added it.
    """

    name: str
    purpose: str
    groups: tuple[Group, ...]
    resources: tuple[Resource, ...]
    registry: dict[str, WrittenTree]
    events: tuple[AnyEvent, ...]
    needs: tuple[str, ...]
    needs_one_of: tuple[str, ...] = ()
    ambiguities: tuple[str, ...] = ()
    disruption: str = ""
    stage: int = 1
    optional: bool = False
    by_hand: bool = True
    since: int = 1

    def missing_evidence(self, lines: Sequence[TraceLine], refused: Collection[str] = ()) -> str:
        """Return what a run of this case lacked to count as a pass, or "" if it counts."""
        shown = {type(line.event).__name__ for line in lines}
        if any(line.observed and line.observed.stored for line in lines):
            shown.add(_STORED)
        # A case may also lack a basic call by design, or because the user excluded its data.
        needs = (*(call for call in BASIC_CALLS if call in refused), *self.needs)
        if missing := [call for call in needs if call not in shown]:
            return " and ".join(missing)
        return " or ".join(self.needs_one_of) if shown.isdisjoint(self.needs_one_of) else ""


def _load_cases() -> Iterator[Case]:
    folder = files("clusckpt").joinpath("data", "quick")
    for entry in tomllib.loads(folder.joinpath("cases.toml").read_text("utf-8"))["case"]:
        program = json.loads(folder.joinpath(f"{entry['name']}.json").read_bytes())
        yield msgspec.convert(entry | program, Case)


CASES: Final = tuple(_load_cases())
"""All cases, in the order in which they run."""
