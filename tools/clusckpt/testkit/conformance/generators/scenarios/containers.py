r"""Scenarios for crypto checkpoints: container names (`Type\Name\Key`), keys and stored copies."""

from typing import Final

from clusckpt.testkit.conformance.generators.scenarios.builder import Scenario
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt_spec.formats.events import (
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


CONTAINERS: Final = (
    Scenario(
        "container",
        {CryptGenKey, ClusterResourceControl},
        {
            RuleID.CRYPTO_CONTAINERS,
            RuleID.ADD_CRYPTO,
            RuleID.GET_CRYPTO,
            RuleID.DELETE_CRYPTO,
            RuleID.TYPE_GET_CRYPTO,
        },
        lambda s: (
            s.generate_keys("kept")
            .add_container()
            .list_containers()
            .control("TYPE_GET_CRYPTO_CHECKPOINTS")
            .generate_keys("other")
            .restart()
            .control("DELETE_CRYPTO_CHECKPOINT", s.container)
            .list_containers()
        ),
    ),
    Scenario(
        "container added extended",
        {CryptGenKey, ClusterResourceControl},
        {RuleID.ADD_CRYPTO_EX},
        lambda s: (
            s.generate_keys("kept")
            .control("ADD_CRYPTO_CHECKPOINT_EX", s.container)
            .list_containers()
        ),
    ),
    Scenario(
        "container not exportable",
        {CryptGenKey, ClusterResourceControl},
        {RuleID.ADD_CRYPTO, RuleID.ADD_CRYPTO_EX, RuleID.GET_CRYPTO},
        lambda s: (
            s.generate_keys("fixed", exportable=False)
            .add_container()
            .control("ADD_CRYPTO_CHECKPOINT_EX", s.container)
            .list_containers()
        ),
    ),
    Scenario(
        "container by both names",
        {CryptGenKey, ClusterResourceControl},
        {RuleID.ADD_CRYPTO, RuleID.GET_CRYPTO},
        lambda s: (
            s.generate_keys("kept", _SHORT)
            # The other name comes first: later, a refusal could also mean "already listed".
            .add_container(_LONG)
            .add_container(_SHORT)
            .list_containers()
        ),
    ),
    Scenario(
        "container with a backslash",
        {CryptGenKey, ClusterResourceControl},
        {RuleID.ADD_CRYPTO},
        lambda s: s.generate_keys("kept", _DEEP).add_container(_DEEP),
    ),
    Scenario(
        "container changed online",
        {CryptGenKey, ClusterResourceControl, OnlineClusterResource},
        {RuleID.CRYPTO_CONTAINERS},
        lambda s: s.generate_keys("kept").add_container().online().generate_keys("other").restart(),
    ),
    Scenario(
        "container backed up",
        {CryptGenKey, ClusterResourceControl, BackupClusterDatabase, RestoreClusterDatabase},
        {RuleID.IN_BACKUP},
        lambda s: (
            s.generate_keys("kept")
            .add_container()
            .then(BackupClusterDatabase(BACKUP))
            .generate_keys("other")
            .then(RestoreClusterDatabase(BACKUP, s.node, force=True))
            .online()
        ),
    ),
    Scenario(
        "container deleted before backup",
        {CryptGenKey, ClusterResourceControl, BackupClusterDatabase},
        {RuleID.DELETE_CRYPTO, RuleID.IN_BACKUP},
        lambda s: (
            s.generate_keys("kept")
            .add_container()
            .control("DELETE_CRYPTO_CHECKPOINT", s.container)
            .then(BackupClusterDatabase(BACKUP))
        ),
    ),
)
