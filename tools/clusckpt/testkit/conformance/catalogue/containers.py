r"""Scenarios for crypto checkpoints: container names (`Type\Name\Key`), keys and stored copies."""

from typing import Final

from clusckpt.testkit.conformance.sandbox import BACKUP
from clusckpt.testkit.conformance.scenarios import (
    Scenario,
    ScenarioParams,
    control,
    restart,
    scenario,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    ClusterResourceControl,
    CryptGenKey,
    OnlineClusterResource,
    RestoreClusterDatabase,
)
from clusckpt_spec.register import RuleID

_SHORT: Final = "1\\\\Both"
_LONG: Final = "1\\Microsoft Strong Cryptographic Provider\\Both"
"""Two names for one container, because the default provider of a type may be omitted."""

_DEEP: Final = "1\\\\Box\\Inner"
"""A container name whose key part contains a backslash."""


@scenario(
    {CryptGenKey, ClusterResourceControl},
    {
        RuleID.CRYPTO_CONTAINERS,
        RuleID.ADD_CRYPTO,
        RuleID.GET_CRYPTO,
        RuleID.DELETE_CRYPTO,
        RuleID.TYPE_GET_CRYPTO,
    },
)
def _container(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", params.container),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
        control(params, "TYPE_GET_CRYPTO_CHECKPOINTS", None),
        CryptGenKey(params.node, params.container, "other"),
        *restart(params),
        control(params, "DELETE_CRYPTO_CHECKPOINT", params.container),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO_EX})
def _container_added_extended(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT_EX", params.container),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl},
    {RuleID.ADD_CRYPTO, RuleID.ADD_CRYPTO_EX, RuleID.GET_CRYPTO},
)
def _container_not_exportable(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "fixed", exportable=False),
        control(params, "ADD_CRYPTO_CHECKPOINT", params.container),
        control(params, "ADD_CRYPTO_CHECKPOINT_EX", params.container),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO, RuleID.GET_CRYPTO})
def _container_by_both_names(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, _SHORT, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", _SHORT),
        control(params, "ADD_CRYPTO_CHECKPOINT", _LONG),
        control(params, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO})
def _container_with_a_backslash(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, _DEEP, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", _DEEP),
    ]


@scenario({CryptGenKey, ClusterResourceControl, OnlineClusterResource}, {RuleID.CRYPTO_CONTAINERS})
def _container_changed_online(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", params.container),
        OnlineClusterResource(params.resource),
        CryptGenKey(params.node, params.container, "other"),
        *restart(params),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl, BackupClusterDatabase, RestoreClusterDatabase},
    {RuleID.IN_BACKUP},
)
def _container_backed_up(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", params.container),
        BackupClusterDatabase(BACKUP),
        CryptGenKey(params.node, params.container, "other"),
        RestoreClusterDatabase(BACKUP, params.node, force=True),
        OnlineClusterResource(params.resource),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl, BackupClusterDatabase},
    {RuleID.DELETE_CRYPTO, RuleID.IN_BACKUP},
)
def _container_deleted_before_backup(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(params.node, params.container, "kept"),
        control(params, "ADD_CRYPTO_CHECKPOINT", params.container),
        control(params, "DELETE_CRYPTO_CHECKPOINT", params.container),
        BackupClusterDatabase(BACKUP),
    ]


CONTAINERS: Final[tuple[Scenario, ...]] = (
    _container,
    _container_added_extended,
    _container_not_exportable,
    _container_by_both_names,
    _container_with_a_backslash,
    _container_changed_online,
    _container_backed_up,
    _container_deleted_before_backup,
)
