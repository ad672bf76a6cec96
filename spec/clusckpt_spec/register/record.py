"""The data types of a rule, the rule IDs, and the kinds of link that each rule needs.

An ID is never renamed or reused. The docstring of each ID paraphrases the rule; the published
sentence and its source are in the `Rule` record.

The tests fail if a required link is missing and not listed in `PENDING`, or if a link listed there
exists.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum

from clusckpt_spec.ambiguities.record import AmbiguityID


class RuleID(StrEnum):
    """The permanent ID of each rule."""

    # The Checkpointing page
    CAPTURE_ONLINE = "CKPT-CAPTURE-ONLINE"
    """A change to a checkpointed tree while the resource is online is copied to the quorum."""
    OFFLINE_OVERWRITTEN = "CKPT-OFFLINE-OVERWRITTEN"
    """A change made while the resource is offline does not survive its next online."""
    RESTORE_BEFORE_ONLINE = "CKPT-RESTORE-BEFORE-ONLINE"
    """The hosting node has the stored tree before the resource is online on it."""
    DELETED_WITH_RESOURCE = "CKPT-DELETED-WITH-RESOURCE"
    """Deleting a resource deletes its checkpoints, list entries and stored copies alike."""
    IN_BACKUP = "CKPT-IN-BACKUP"
    """A backup of the cluster database contains the checkpoints of that moment."""
    INSTANCES = "CKPT-INSTANCES"
    """Instances that share a key name replace each other's data; without sharing, they cannot."""
    NOT_PASSED_TO_DLL = "CKPT-NOT-PASSED-TO-DLL"
    """No checkpoint control code reaches a resource DLL, so none can close a cycle of waits."""

    # KB174070
    KB_CAPTURE_AT_ADD = "CKPT-KB-CAPTURE-AT-ADD"
    """Adding a checkpoint takes a first copy, whatever the state of the resource."""
    KB_RESTORE_AT_ONLINE = "CKPT-KB-RESTORE-AT-ONLINE"
    """Every online restores the stored copy, on the same node as well."""
    KB_SAVE_AT_OFFLINE = "CKPT-KB-SAVE-AT-OFFLINE"
    """An orderly offline saves every checkpoint of the resource."""
    KB_CAPTURE_ONLINE = "CKPT-KB-CAPTURE-ONLINE"
    """Updates made while the resource is online are written to its checkpoint."""

    # Control codes
    ADD_REGISTRY = "CKPT-ADD-REGISTRY"
    """Contract of CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT."""
    ADD_REGISTRY_64BIT = "CKPT-ADD-REGISTRY-64BIT"
    """Contract of CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_64BIT."""
    ADD_REGISTRY_32BIT = "CKPT-ADD-REGISTRY-32BIT"
    """Contract of CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT."""
    DELETE_REGISTRY = "CKPT-DELETE-REGISTRY"
    """Contract of CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT."""
    GET_REGISTRY = "CKPT-GET-REGISTRY"
    """Contract of CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS."""
    ADD_CRYPTO = "CKPT-ADD-CRYPTO"
    """Contract of CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT."""
    ADD_CRYPTO_EX = "CKPT-ADD-CRYPTO-EX"
    """Contract of CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT_EX, published as "TBD"."""
    DELETE_CRYPTO = "CKPT-DELETE-CRYPTO"
    """Contract of CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT."""
    GET_CRYPTO = "CKPT-GET-CRYPTO"
    """Contract of CLUSCTL_RESOURCE_GET_CRYPTO_CHECKPOINTS."""
    TYPE_GET_REGISTRY = "CKPT-TYPE-GET-REGISTRY"
    """CLUSCTL_RESOURCE_TYPE_GET_REGISTRY_CHECKPOINTS is not supported."""
    TYPE_GET_CRYPTO = "CKPT-TYPE-GET-CRYPTO"
    """CLUSCTL_RESOURCE_TYPE_GET_CRYPTO_CHECKPOINTS is not supported."""

    # Supporting rules
    TREE_REPLACED = "CKPT-TREE-REPLACED"
    """A restore replaces the whole tree; it does not merge."""
    NAMES_CASELESS = "CKPT-NAMES-CASELESS"
    """Key names are compared without case and kept with it."""
    ROOT_DELETED = "CKPT-ROOT-DELETED"
    """When a root is deleted while online, capture fails and the last good copy stays."""
    CRYPTO_CONTAINERS = "CKPT-CRYPTO-CONTAINERS"
    """Crypto key containers can be checkpointed as well as registry keys."""
    ONLINE_STATES = "CKPT-ONLINE-STATES"
    """From which states a resource may be brought online, and what each request returns."""
    OFFLINE_STATES = "CKPT-OFFLINE-STATES"
    """From which states a resource may be taken offline, and what each request returns."""
    DELETE_STATES = "CKPT-DELETE-STATES"
    """Only an offline or failed resource can be deleted."""
    MOVE_GROUP = "CKPT-MOVE-GROUP"
    """A group moves to an active possible owner once its resources are offline or failed."""
    FAILOVER = "CKPT-FAILOVER"
    """When the hosting node becomes inactive, its groups go to another possible owner."""
    RESTORE_DATABASE = "CKPT-RESTORE-DATABASE"
    """Restoring the cluster database brings back the checkpoints of the backup."""
    LOCAL_REGISTRY = "CKPT-LOCAL-REGISTRY"
    """Apart from restores, the registry of a node returns what was written to it."""


PREMISES = frozenset({RuleID.LOCAL_REGISTRY})
"""The rules about the platform, which the model takes for granted.

A trace can violate one. They say nothing about checkpoints, so they have no clause, proof, planted
bug or vector, and a conformance run does not try to test them.
"""


class Grade(StrEnum):
    """The strength of the evidence for a rule."""

    DOCUMENTED = "documented"
    """One published document states it."""
    DOCUMENTED_TWICE = "documented-twice"
    """At least two published documents state it independently."""
    OBSERVED = "observed"
    """A published log, output or field report shows it."""
    INFERRED = "inferred"
    """It follows from documented facts, but no document says it."""
    CONTESTED = "contested"
    """Published documents disagree."""


class Origin(StrEnum):
    """The family of documents a rule comes from; the order is the order of the register."""

    PAGE = "page"
    """The MsCS page "Checkpointing"."""
    KB174070 = "kb174070"
    """Knowledge Base article 174070."""
    CONTROL_CODE = "control-code"
    """The reference page of one control code."""
    CONTEXT = "context"
    """Other documents that the checkpoint rules depend on."""


@dataclass(frozen=True, slots=True)
class WorkedExample:
    """An example of a rule for the documentation.

    `steps` are short sentences in order, and `ending` states the outcome and the reason.
    """

    steps: tuple[str, ...]
    ending: str


@dataclass(frozen=True, slots=True)
class Rule:
    """One rule with its published sentence, its source and its evidence.

    `sentence` quotes the source or is our own (see `citation`); `meaning` summarizes it in
    at most two lines; `ambiguities` are those that touch the rule.
    """

    id: RuleID
    origin: Origin
    title: str
    sentence: str
    source: str
    grade: Grade
    meaning: str
    example: WorkedExample
    ambiguities: tuple[AmbiguityID, ...] = ()

    @property
    def is_quotation(self) -> bool:
        """Whether the whole `sentence` is in the source, word for word."""
        is_whole = self.origin in {Origin.PAGE, Origin.KB174070} and '"' not in self.sentence
        return is_whole or self.id is RuleID.CRYPTO_CONTAINERS

    @property
    def citation(self) -> str:
        """The sentence in quotation marks if it is a quotation, and otherwise marked as ours."""
        kind = "inference" if self.grade is Grade.INFERRED else "summary"
        return f"“{self.sentence}”" if self.is_quotation else f"(our {kind}) {self.sentence}"


class LinkKind(StrEnum):
    """The kinds of artifact that can cite a rule."""

    SYSTEM = "system clause"
    """An action, an invariant or a theorem of the transition system."""
    MODEL = "model clause"
    """A clause of the reference model."""
    PROOF = "proof"
    """An invariant or a theorem whose obligations `clusckpt prove` discharges."""
    PROPERTY = "property"
    """A check on random runs of the model: a monitor, or the agreement with the system."""
    TEST = "test"
    """A test that is marked with the rule."""
    INCIDENT = "incident"
    """A field incident that the rule predicts."""
    PLANTED_BUG = "planted bug"
    """A planted bug of the gallery that breaks the rule."""
    VECTOR = "vector"
    """A portable test vector."""


REQUIRED = frozenset(LinkKind) - {LinkKind.INCIDENT, LinkKind.PROPERTY}
"""The links that every rule other than a premise must have.

Incidents do not cover every rule, and properties are run by marked tests.
"""

PENDING: Mapping[tuple[RuleID, LinkKind], str] = frozendict()
"""Required links that are known to be missing, each with the reason."""
