"""A conformance run changes test keys only."""

from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.generators.strategies import programs
from clusckpt.testkit.conformance.programs.sandbox import DEFAULT_SANDBOX, Sandbox
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.readings import MSCS_PAGE

CAPABILITIES = ModelSystem(MSCS_PAGE).initialize()
START = ResetParams(Cluster(CLUSTER_FORMAT, ("N1",), (Group("G1"),), (Resource("R1", "G1"),)))
ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


@pytest.mark.long(keep=["subkey recreated", "copy lost", "invalid paths", "restore refused"])
@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
@settings(max_examples=5)
@given(data=st.data())
def test_generated_programs_use_test_keys(scenario, data):
    """No scenario names a key that Windows owns."""
    program = data.draw(programs(CAPABILITIES.calls, scenario))

    assert DEFAULT_SANDBOX.confine(program) == program

    assert "SOFTWARE" not in {getattr(event, "key", "").upper() for event in program.events}


PREFIX = r"Software\Lab\Test"
PARTS = ["Software", "SOFTWARE", "System", "Wow6432Node", "App", "Apple", "Lab", "Test", "..", ""]
KEYS = st.builds(
    str.__add__,
    st.sampled_from(["", "Software\\", "Software\\App\\"]),
    st.lists(st.sampled_from(PARTS), min_size=1, max_size=4).map("\\".join),
)


def calls_on(key):
    """Calls that change a key, or let the cluster service change it."""
    return (
        events.RegDeleteTree("N1", key),
        events.RegSetValueEx("N1", key, "v", 1, "32"),
        events.ClusterResourceControl("R1", ADD, key),
    )


def sent(calls, sandbox=DEFAULT_SANDBOX):
    """The calls that reach the adapter."""
    system = Mock(wraps=ModelSystem(MSCS_PAGE))
    execute(system, CAPABILITIES, Program(START, calls), [MSCS_PAGE_RULES], sandbox=sandbox)
    return [call.args[0] for call in system.call.call_args_list]


@settings(max_examples=150)
@given(KEYS.filter(bool))
def test_every_sent_key_is_under_the_prefix(key):
    """Any key is moved or dropped."""
    for event in sent(calls_on(key), Sandbox.under(PREFIX)):
        parts = (getattr(event, "key", None) or event.input).upper().strip("\\").split("\\")

        assert [part for part in parts if part != "WOW6432NODE"][:4] == [
            "SOFTWARE",
            "LAB",
            "TEST",
            "APP",
        ]
        assert ".." not in parts


def test_test_keys_are_moved_not_dropped():
    """The property above is not met by sending nothing."""
    assert sent(calls_on(r"Software\App"), Sandbox.under(f"HKLM\\{PREFIX}\\")) == [
        *calls_on(rf"{PREFIX}\App")
    ]


@pytest.mark.parametrize(
    "key", ["Software", r"software\Wow6432Node", r"Software\Apple", "System", r"Software\App\.."]
)
def test_other_keys_never_reach_the_adapter(key):
    """A call is dropped, and a start is rejected before the first request."""
    system = Mock()
    with pytest.raises(UnusableInput, match="outside the test area"):
        execute(
            system,
            CAPABILITIES,
            Program(ResetParams(START.cluster, {"N1": {key: {}}}), ()),
            [MSCS_PAGE_RULES],
        )

    assert system.mock_calls == sent(calls_on(key)) == []


def test_other_containers_and_folders_never_reach_the_adapter():
    """Both would be overwritten."""
    assert (
        sent((events.CryptGenKey("N1", r"1\\Real", "k"), events.BackupClusterDatabase("C:\\")))
        == []
    )


@pytest.mark.parametrize(
    "prefix", ["", "Software", r"System\X", r"Software\Microsoft\X", r"Software\A\.."]
)
def test_unsafe_prefixes_are_rejected(prefix):
    """A prefix is a key that an application could own."""
    with pytest.raises(UnusableInput, match="--key-prefix"):
        Sandbox.under(prefix)
