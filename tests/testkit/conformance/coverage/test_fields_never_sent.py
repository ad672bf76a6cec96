"""The test kit's README lists exactly the protocol fields that a default run never sends."""

import re

import msgspec
import pytest

import clusckpt
from clusckpt.testkit.conformance.generators.strategies import callable_events
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.suite.selection import REPOSITORY

METHODS = {"ObserveParams": "observe", "ResetParams": "reset"}


class Recorder(ModelSystem):
    """The reference model, which notes each field that has another value than its default."""

    def __init__(self):
        """Start with no request."""
        super().__init__(MSCS_PAGE)
        self.unsent = {}
        self.code_types = set()

    def note(self, value):
        """Record a request, or a part of one."""
        if isinstance(value, tuple):
            for item in value:
                self.note(item)
        elif isinstance(value, msgspec.Struct):
            unsent = self.unsent.setdefault(type(value), set(value.__struct_fields__))
            defaults = dict(
                zip(value.__struct_fields__[::-1], value.__struct_defaults__[::-1], strict=False)
            )
            for name, field in msgspec.structs.asdict(value).items():
                if field not in ({}, defaults.get(name)):
                    unsent.discard(name)
                self.note(field)

    def reset(self, start):
        """Record the initial state."""
        self.note(start)
        super().reset(start)

    def call(self, event):
        """Record a call."""
        self.note(event)
        if isinstance(event, ClusterResourceControl):
            self.code_types.add(type(event.code))
        return super().call(event)

    def observe(self, wanted):
        """Record what is asked for."""
        self.note(wanted)
        return super().observe(wanted)


@pytest.mark.long
@pytest.mark.parametrize("options", [{"budget": 40}, {}], ids=["first programs", "whole run"])
@pytest.mark.usefixtures("awkward_data")
def test_the_manual_lists_the_fields_that_a_default_run_never_sends(options):
    system = Recorder()
    report = clusckpt.conform(system, readings=[MSCS_PAGE], **options)
    unsent = {
        METHODS.get(kind.__name__, kind.__name__): names
        for kind, names in system.unsent.items()
        if names
    }
    uncalled = callable_events(system.initialize().calls) - system.unsent.keys()
    page = (REPOSITORY / "tools/clusckpt/testkit/README.md").read_text(encoding="utf-8")
    section = page.partition("### Fields that `conform` never sends")[2].partition("\n#")[0]
    rows = (re.findall(r"`(\w+)`", line) for line in section.splitlines() if line.startswith("|"))
    listed = {row[0]: set(row[1:]) for row in rows if row}

    assert report.verdict == "conforms"
    assert listed
    assert [kind for kind, names in listed.items() if names - unsent.get(kind, set())] == []
    if not options:  # Only the whole run can show that the list is complete.
        assert listed == unsent
        assert all(f"`{kind.__name__}`" in section for kind in uncalled)
    assert system.code_types == {str}
    assert "by number" in section
