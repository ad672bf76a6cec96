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
def _container(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", cast.container),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
        control(cast, "TYPE_GET_CRYPTO_CHECKPOINTS", None),
        CryptGenKey(cast.node, cast.container, "other"),
        *restart(cast),
        control(cast, "DELETE_CRYPTO_CHECKPOINT", cast.container),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO_EX})
def _container_added_extended(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT_EX", cast.container),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl},
    {RuleID.ADD_CRYPTO, RuleID.ADD_CRYPTO_EX, RuleID.GET_CRYPTO},
)
def _container_not_exportable(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "fixed", exportable=False),
        control(cast, "ADD_CRYPTO_CHECKPOINT", cast.container),
        control(cast, "ADD_CRYPTO_CHECKPOINT_EX", cast.container),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO, RuleID.GET_CRYPTO})
def _container_by_both_names(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, _SHORT, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", _SHORT),
        control(cast, "ADD_CRYPTO_CHECKPOINT", _LONG),
        control(cast, "GET_CRYPTO_CHECKPOINTS", None),
    ]


@scenario({CryptGenKey, ClusterResourceControl}, {RuleID.ADD_CRYPTO})
def _container_with_a_backslash(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, _DEEP, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", _DEEP),
    ]


@scenario({CryptGenKey, ClusterResourceControl, OnlineClusterResource}, {RuleID.CRYPTO_CONTAINERS})
def _container_changed_online(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", cast.container),
        OnlineClusterResource(cast.resource),
        CryptGenKey(cast.node, cast.container, "other"),
        *restart(cast),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl, BackupClusterDatabase, RestoreClusterDatabase},
    {RuleID.IN_BACKUP},
)
def _container_backed_up(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", cast.container),
        BackupClusterDatabase(BACKUP),
        CryptGenKey(cast.node, cast.container, "other"),
        RestoreClusterDatabase(BACKUP, cast.node, force=True),
        OnlineClusterResource(cast.resource),
    ]


@scenario(
    {CryptGenKey, ClusterResourceControl, BackupClusterDatabase},
    {RuleID.DELETE_CRYPTO, RuleID.IN_BACKUP},
)
def _container_deleted_before_backup(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CryptGenKey(cast.node, cast.container, "kept"),
        control(cast, "ADD_CRYPTO_CHECKPOINT", cast.container),
        control(cast, "DELETE_CRYPTO_CHECKPOINT", cast.container),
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
