"""Scenarios for the control codes that add, delete and list registry checkpoints."""

from typing import Final

from clusckpt.testkit.conformance.scenarios import (
    CAPTURE_RULES,
    LARGE_BUFFER,
    Scenario,
    ScenarioParams,
    control,
    scenario,
    write,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    ClusterResourceControl,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.register import RuleID

_VIEW_TEST_KEY: Final = "Software\\Viewed"
"""A key that is in no initial state."""


@scenario(
    {ClusterResourceControl},
    {
        RuleID.ADD_REGISTRY,
        RuleID.GET_REGISTRY,
        RuleID.DELETE_REGISTRY,
        RuleID.NAMES_CASELESS,
        RuleID.KB_CAPTURE_AT_ADD,
    },
)
def _added_and_listed(params: ScenarioParams) -> list[AnyEvent]:
    return [
        write(params),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root.upper()),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
        control(params, "DELETE_REGISTRY_CHECKPOINT", params.root),
        control(params, "DELETE_REGISTRY_CHECKPOINT", params.root),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl},
    {*CAPTURE_RULES, RuleID.KB_CAPTURE_AT_ADD, RuleID.NOT_PASSED_TO_DLL},
)
def _added_while_online(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        write(params),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        write(params, value="after"),
        CaptureDelayPasses(),
        MoveClusterGroup(params.group, params.second),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_REGISTRY, RuleID.GET_REGISTRY})
def _invalid_paths(params: ScenarioParams) -> list[AnyEvent]:
    # An add of a listed root would fail anyway, as a duplicate.
    unlisted = params.root + "\\Unlisted"
    return [
        RegSetValueEx(params.node, unlisted, params.name, params.value),
        control(params, "ADD_REGISTRY_CHECKPOINT", "\\" + unlisted),
        control(params, "ADD_REGISTRY_CHECKPOINT", unlisted + "\\"),
        control(params, "ADD_REGISTRY_CHECKPOINT", "Software\\Nowhere"),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario(
    {ClusterResourceControl, RegSetValueEx},
    {RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT, RuleID.DELETE_REGISTRY},
)
def _32_bit_view(params: ScenarioParams) -> list[AnyEvent]:
    return [
        *_write_both_views(params),
        control(params, "ADD_REGISTRY_CHECKPOINT_32BIT", _VIEW_TEST_KEY),
        control(params, "ADD_REGISTRY_CHECKPOINT_64BIT", _VIEW_TEST_KEY),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
        OnlineClusterResource(params.resource),
        RegSetValueEx(params.node, _VIEW_TEST_KEY, params.name, "changed", "32"),
        MoveClusterGroup(params.group, params.second),
        control(params, "DELETE_REGISTRY_CHECKPOINT", _VIEW_TEST_KEY),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY_64BIT})
def _64_bit_view(params: ScenarioParams) -> list[AnyEvent]:
    return [
        *_write_both_views(params),
        control(params, "ADD_REGISTRY_CHECKPOINT_64BIT", _VIEW_TEST_KEY),
        OnlineClusterResource(params.resource),
        RegSetValueEx(params.node, _VIEW_TEST_KEY, params.name, "changed", "64"),
        MoveClusterGroup(params.group, params.second),
    ]


def _write_both_views(params: ScenarioParams) -> list[AnyEvent]:
    """Write different contents to the same key in each view."""
    return [
        RegSetValueEx(params.node, _VIEW_TEST_KEY, params.name, "wide", "64"),
        RegSetValueEx(params.node, _VIEW_TEST_KEY, params.name, "narrow", "32"),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY_32BIT}, platform="x86")
def _32_bit_view_on_x86(params: ScenarioParams) -> list[AnyEvent]:
    return [
        RegSetValueEx(params.node, _VIEW_TEST_KEY, params.name, "only"),
        control(params, "ADD_REGISTRY_CHECKPOINT_32BIT", _VIEW_TEST_KEY),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY})
def _nested_roots(params: ScenarioParams) -> list[AnyEvent]:
    outer, inner, *_ = params.roots
    return [
        RegSetValueEx(params.node, inner, params.name, params.value),
        control(params, "ADD_REGISTRY_CHECKPOINT", outer),
        control(params, "ADD_REGISTRY_CHECKPOINT", inner),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY})
def _read_only_handle(params: ScenarioParams) -> list[AnyEvent]:
    return [
        write(params),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.key, "Read"),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.key),
        # A server may waive the access check only now and then (A37).
        *[control(params, "DELETE_REGISTRY_CHECKPOINT", params.key, "Read")] * 6,
    ]


@scenario(
    {ClusterResourceControl},
    {RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO},
)
def _resource_type_codes(params: ScenarioParams) -> list[AnyEvent]:
    return [
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        control(params, "TYPE_GET_REGISTRY_CHECKPOINTS", None),
        control(params, "TYPE_GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl}, {RuleID.GET_REGISTRY})
def _listed_in_any_buffer(params: ScenarioParams) -> list[AnyEvent]:
    """List checkpoints with buffers that fit none, part or all of the list."""
    code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
    return [
        write(params),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        *(
            ClusterResourceControl(params.resource, code, output_size=size, output_null=True)
            for size in (None, 0, 8)
        ),
        *(
            ClusterResourceControl(params.resource, code, output_size=size)
            for size in (0, 4, 2 * len(f"{params.root}\0\0"))
        ),
        ClusterResourceControl(params.resource, code, output_size=LARGE_BUFFER, access="Read"),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_CRYPTO, RuleID.DELETE_CRYPTO})
def _no_such_container(params: ScenarioParams) -> list[AnyEvent]:
    return [
        control(params, "ADD_CRYPTO_CHECKPOINT", "1\\\\Nobody"),
        control(params, "DELETE_CRYPTO_CHECKPOINT", "1\\\\Nobody"),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
    ]


CODES: Final[tuple[Scenario, ...]] = (
    _added_and_listed,
    _added_while_online,
    _invalid_paths,
    _32_bit_view,
    _64_bit_view,
    _32_bit_view_on_x86,
    _nested_roots,
    _read_only_handle,
    _resource_type_codes,
    _listed_in_any_buffer,
    _no_such_container,
)
