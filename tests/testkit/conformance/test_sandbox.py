"""A conformance run changes test keys only."""

from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.core.rules import MSCS_PAGE_RULES
from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.catalogue import CATALOGUE
from clusckpt.testkit.conformance.programs import programs
from clusckpt.testkit.conformance.sandbox import require_test_keys
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.readings import MSCS_PAGE

CAPABILITIES = ModelSystem(MSCS_PAGE).initialize()
START = ResetParams(Cluster(CLUSTER_FORMAT, ("N1",), (Group("G1"),), (Resource("R1", "G1"),)))
ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


@pytest.mark.parametrize("scenario", CATALOGUE, ids=lambda scenario: scenario.name)
@settings(max_examples=5)
@given(data=st.data())
def test_generated_programs_use_test_keys(scenario, data):
    """No scenario names a key that Windows owns."""
    program = data.draw(programs(CAPABILITIES.calls, scenario))
    require_test_keys(program)

    assert "SOFTWARE" not in {getattr(event, "key", "").upper() for event in program.events}


@pytest.mark.parametrize(
    "key", ["Software", "software\\Wow6432Node", "Software\\Apple", "System", "Software\\App\\.."]
)
def test_other_keys_never_reach_the_adapter(key):
    """The whole program is rejected before its first request."""
    system = Mock()
    for program in (
        Program(START, (events.RegDeleteTree("N1", key),)),
        Program(START, (events.ClusterResourceControl("R1", ADD, key),)),
        Program(ResetParams(START.cluster, {"N1": {key: {}}}), ()),
    ):
        with pytest.raises(UnusableInput, match="not a test key"):
            execute(system, CAPABILITIES, program, [MSCS_PAGE_RULES])

    assert system.mock_calls == []
