"""Repair plans: lists of model events that are verified by replay and rendered to PowerShell.

`review`, `explain` and `check` build a `Plan`, pass it to `verify`, and print it with `render`
only if there is no failure. Start with `plan`.
"""

from clusckpt.design.plans.plan import (
    CopyKey,
    ExportKey,
    ImportKey,
    OwnerOf,
    Plan,
    PlanAction,
    PlanStep,
    SetOwners,
    add_checkpoint,
    add_crypto_checkpoint,
    physical_key,
    remove_checkpoint,
    remove_crypto_checkpoint,
)
from clusckpt.design.plans.powershell import render
from clusckpt.design.plans.replay import after_captures, key_path, successors
from clusckpt.design.plans.verifier import Failure, Goal, Property, good_copies, verify
from clusckpt.reporting.powershell import Placeholder, literal

__all__ = [
    "CopyKey",
    "ExportKey",
    "Failure",
    "Goal",
    "ImportKey",
    "OwnerOf",
    "Placeholder",
    "Plan",
    "PlanAction",
    "PlanStep",
    "Property",
    "SetOwners",
    "add_checkpoint",
    "add_crypto_checkpoint",
    "after_captures",
    "good_copies",
    "key_path",
    "literal",
    "physical_key",
    "remove_checkpoint",
    "remove_crypto_checkpoint",
    "render",
    "successors",
    "verify",
]
