"""`clusckpt-reading/1`: a user-defined reading, as TOML.

A file names a built-in reading as its base, and lists only the differences and their reasons. The
published JSON Schema is generated from these structures.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import UNSET, UnsetType

from clusckpt_spec.readings import RestoreWhen

READING_FORMAT: Final = "clusckpt-reading/1"
NAME_PATTERN: Final = "^[a-z0-9][a-z0-9-]{0,59}$"
LONGEST_SUMMARY: Final = 100
"""The maximum number of characters in a summary, which must fit on one line."""


class ProductTable(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True, rename="kebab"
):
    """Product behaviour that the ambiguities do not cover. Omitted fields come from `base`."""

    restore_when: RestoreWhen | UnsetType = UNSET
    restore_same_node: bool | UnsetType = UNSET
    restore_force: bool | UnsetType = UNSET
    exclude_keys: tuple[str, ...] | UnsetType = UNSET
    ignore_subkeys: tuple[str, ...] | UnsetType = UNSET
    most_checkpoints: Annotated[int, msgspec.Meta(ge=1, le=0xFFFFFFFF)] | UnsetType = UNSET


class ReadingFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A custom reading: its name, the built-in reading that it extends, and its differences.

    `choices` maps ambiguities to choices, such as `A1 = "eventual"`. `reasons` must contain an
    entry with the same name for each choice and for each field of `product`.
    """

    format: Literal["clusckpt-reading/1"]
    name: Annotated[str, msgspec.Meta(pattern=NAME_PATTERN)]
    summary: str
    base: str
    choices: dict[str, str] = {}
    reasons: dict[str, str] = {}
    product: ProductTable = ProductTable()
