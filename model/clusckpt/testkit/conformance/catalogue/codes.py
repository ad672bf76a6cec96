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
def _added_and_listed(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        write(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root.upper()),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
        control(cast, "DELETE_REGISTRY_CHECKPOINT", cast.root),
        control(cast, "DELETE_REGISTRY_CHECKPOINT", cast.root),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl},
    {*CAPTURE_RULES, RuleID.KB_CAPTURE_AT_ADD, RuleID.NOT_PASSED_TO_DLL},
)
def _added_while_online(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        write(cast, value="after"),
        CaptureDelayPasses(),
        MoveClusterGroup(cast.group, cast.second),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_REGISTRY, RuleID.GET_REGISTRY})
def _invalid_paths(cast: ScenarioParams) -> list[AnyEvent]:
    # An add of a listed root would fail anyway, as a duplicate.
    unlisted = cast.root + "\\Unlisted"
    return [
        RegSetValueEx(cast.node, unlisted, cast.name, cast.value),
        control(cast, "ADD_REGISTRY_CHECKPOINT", "\\" + unlisted),
        control(cast, "ADD_REGISTRY_CHECKPOINT", unlisted + "\\"),
        control(cast, "ADD_REGISTRY_CHECKPOINT", "Software\\Nowhere"),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario(
    {ClusterResourceControl, RegSetValueEx},
    {RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT, RuleID.DELETE_REGISTRY},
)
def _32_bit_view(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        *_write_both_views(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT_32BIT", _VIEW_TEST_KEY),
        control(cast, "ADD_REGISTRY_CHECKPOINT_64BIT", _VIEW_TEST_KEY),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
        OnlineClusterResource(cast.resource),
        RegSetValueEx(cast.node, _VIEW_TEST_KEY, cast.name, "changed", "32"),
        MoveClusterGroup(cast.group, cast.second),
        control(cast, "DELETE_REGISTRY_CHECKPOINT", _VIEW_TEST_KEY),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY_64BIT})
def _64_bit_view(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        *_write_both_views(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT_64BIT", _VIEW_TEST_KEY),
        OnlineClusterResource(cast.resource),
        RegSetValueEx(cast.node, _VIEW_TEST_KEY, cast.name, "changed", "64"),
        MoveClusterGroup(cast.group, cast.second),
    ]


def _write_both_views(cast: ScenarioParams) -> list[AnyEvent]:
    """Write different contents to the same key in each view."""
    return [
        RegSetValueEx(cast.node, _VIEW_TEST_KEY, cast.name, "wide", "64"),
        RegSetValueEx(cast.node, _VIEW_TEST_KEY, cast.name, "narrow", "32"),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY_32BIT}, platform="x86")
def _32_bit_view_on_x86(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        RegSetValueEx(cast.node, _VIEW_TEST_KEY, cast.name, "only"),
        control(cast, "ADD_REGISTRY_CHECKPOINT_32BIT", _VIEW_TEST_KEY),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl, RegSetValueEx}, {RuleID.ADD_REGISTRY})
def _nested_roots(cast: ScenarioParams) -> list[AnyEvent]:
    outer, inner, *_ = cast.roots
    return [
        RegSetValueEx(cast.node, inner, cast.name, cast.value),
        control(cast, "ADD_REGISTRY_CHECKPOINT", outer),
        control(cast, "ADD_REGISTRY_CHECKPOINT", inner),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY})
def _read_only_handle(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        write(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.key, "Read"),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.key),
        # A server may waive the access check only now and then (A37).
        *[control(cast, "DELETE_REGISTRY_CHECKPOINT", cast.key, "Read")] * 6,
    ]


@scenario(
    {ClusterResourceControl},
    {RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO},
)
def _resource_type_codes(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        control(cast, "TYPE_GET_REGISTRY_CHECKPOINTS", None),
        control(cast, "TYPE_GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl}, {RuleID.GET_REGISTRY})
def _listed_in_any_buffer(cast: ScenarioParams) -> list[AnyEvent]:
    """List checkpoints with buffers that fit none, part or all of the list."""
    code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
    return [
        write(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        *(
            ClusterResourceControl(cast.resource, code, output_size=size, output_null=True)
            for size in (None, 0, 8)
        ),
        *(
            ClusterResourceControl(cast.resource, code, output_size=size)
            for size in (0, 4, 2 * len(f"{cast.root}\0\0"))
        ),
        ClusterResourceControl(cast.resource, code, output_size=LARGE_BUFFER, access="Read"),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario({ClusterResourceControl}, {RuleID.ADD_CRYPTO, RuleID.DELETE_CRYPTO})
def _no_such_container(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        control(cast, "ADD_CRYPTO_CHECKPOINT", "1\\\\Nobody"),
        control(cast, "DELETE_CRYPTO_CHECKPOINT", "1\\\\Nobody"),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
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
