"""Scenarios for the control codes that add, delete and list registry checkpoints."""

from functools import partial
from typing import Final

from clusckpt.testkit.conformance.generators.scenarios.builder import (
    CAPTURE_RULES,
    Scenario,
    ScenarioBuilder,
)
from clusckpt.testkit.systems.methods import LARGE_BUFFER
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.register import RuleID

_VIEWED: Final = "Software\\Viewed"
"""A key that is in no initial state."""


def _write_both_views(s: ScenarioBuilder) -> ScenarioBuilder:
    """Write different contents to the same key in each view."""
    return s.write("wide", key=_VIEWED, view="64").write("narrow", key=_VIEWED, view="32")


def _listed_in_any_buffer(s: ScenarioBuilder) -> ScenarioBuilder:
    """List checkpoints with buffers that fit none, part or all of the list."""
    get = partial(ClusterResourceControl, s.resource, "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS")
    return (
        s.write()
        .add_checkpoint()
        .then(*(get(output_size=size, output_null=True) for size in (None, 0, 8)))
        .then(*(get(output_size=size) for size in (0, 4, 2 * len(f"{s.root}\0\0"))))
        .then(get(output_size=LARGE_BUFFER, access="Read"))
        .list_checkpoints()
    )


def _read_only_handle(s: ScenarioBuilder) -> ScenarioBuilder:
    s.write().control("ADD_REGISTRY_CHECKPOINT", s.key, access="Read").add_checkpoint(s.key)
    for _ in range(6):  # A server may waive the access check only now and then (A37).
        s.control("DELETE_REGISTRY_CHECKPOINT", s.key, access="Read")
    return s


CODES: Final = (
    Scenario(
        "added and listed",
        {ClusterResourceControl},
        {
            RuleID.ADD_REGISTRY,
            RuleID.GET_REGISTRY,
            RuleID.DELETE_REGISTRY,
            RuleID.NAMES_CASELESS,
            RuleID.KB_CAPTURE_AT_ADD,
        },
        lambda s: (
            s.write()
            .add_checkpoint()
            .add_checkpoint(s.root.upper())
            .list_checkpoints()
            .delete_checkpoint()
            .delete_checkpoint()
        ),
    ),
    Scenario(
        "added while online",
        {OnlineClusterResource, ClusterResourceControl},
        {*CAPTURE_RULES, RuleID.KB_CAPTURE_AT_ADD, RuleID.NOT_PASSED_TO_DLL},
        lambda s: s.online().write().add_checkpoint().write("after").wait().move(s.second),
    ),
    # The key is not listed yet, because adding a listed root would fail anyway, as a duplicate.
    Scenario(
        "invalid paths",
        {ClusterResourceControl},
        {RuleID.ADD_REGISTRY, RuleID.GET_REGISTRY},
        lambda s: (
            s.write(key=f"{s.root}\\Unlisted")
            .add_checkpoint(f"\\{s.root}\\Unlisted")
            .add_checkpoint(f"{s.root}\\Unlisted\\")
            .add_checkpoint("Software\\Nowhere")
            .list_checkpoints()
        ),
    ),
    Scenario(
        "32 bit view",
        {ClusterResourceControl, RegSetValueEx},
        {RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT, RuleID.DELETE_REGISTRY},
        lambda s: (
            _write_both_views(s)
            .control("ADD_REGISTRY_CHECKPOINT_32BIT", _VIEWED)
            .control("ADD_REGISTRY_CHECKPOINT_64BIT", _VIEWED)
            .list_checkpoints()
            .online()
            .write("changed", key=_VIEWED, view="32")
            .move(s.second)
            .delete_checkpoint(_VIEWED)
        ),
    ),
    Scenario(
        "64 bit view",
        {ClusterResourceControl, RegSetValueEx},
        {RuleID.ADD_REGISTRY_64BIT},
        lambda s: (
            _write_both_views(s)
            .control("ADD_REGISTRY_CHECKPOINT_64BIT", _VIEWED)
            .online()
            .write("changed", key=_VIEWED, view="64")
            .move(s.second)
        ),
    ),
    Scenario(
        "32 bit view on x86",
        {ClusterResourceControl, RegSetValueEx},
        {RuleID.ADD_REGISTRY_32BIT},
        lambda s: (
            s.write("only", key=_VIEWED)
            .control("ADD_REGISTRY_CHECKPOINT_32BIT", _VIEWED)
            .list_checkpoints()
        ),
        platform="x86",
    ),
    Scenario(
        "nested roots",
        {ClusterResourceControl, RegSetValueEx},
        {RuleID.ADD_REGISTRY},
        lambda s: s.write(key=s.roots[1]).add_checkpoint(s.roots[0]).add_checkpoint(s.roots[1]),
    ),
    Scenario(
        "read only handle",
        {ClusterResourceControl},
        {RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY},
        _read_only_handle,
    ),
    Scenario(
        "resource type codes",
        {ClusterResourceControl},
        {RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO},
        lambda s: (
            s.add_checkpoint()
            .control("TYPE_GET_REGISTRY_CHECKPOINTS")
            .control("TYPE_GET_CRYPTO_CHECKPOINTS")
        ),
    ),
    Scenario(
        "listed in any buffer",
        {ClusterResourceControl},
        {RuleID.GET_REGISTRY},
        _listed_in_any_buffer,
    ),
    Scenario(
        "no such container",
        {ClusterResourceControl},
        {RuleID.ADD_CRYPTO, RuleID.DELETE_CRYPTO},
        lambda s: (
            s.add_container("1\\\\Nobody")
            .control("DELETE_CRYPTO_CHECKPOINT", "1\\\\Nobody")
            .list_containers()
        ),
    ),
)
