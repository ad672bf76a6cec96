"""`clusckpt-stand-ins/1`: the mapping between real names and their pseudonyms."""

from typing import Final, Literal

import msgspec

STAND_INS_FORMAT: Final = "clusckpt-stand-ins/1"


class StandInFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The mapping from real names to pseudonyms, by kind of name.

    `keys` contains single components of registry paths, `instances` SQL Server instance names, and
    `domains` the part of a node name after the first dot.
    """

    format: Literal["clusckpt-stand-ins/1"]
    clusters: dict[str, str] = {}
    nodes: dict[str, str] = {}
    domains: dict[str, str] = {}
    groups: dict[str, str] = {}
    resources: dict[str, str] = {}
    types: dict[str, str] = {}
    instances: dict[str, str] = {}
    keys: dict[str, str] = {}
    values: dict[str, str] = {}
    containers: dict[str, str] = {}
    backups: dict[str, str] = {}
    ids: dict[str, str] = {}
    files: dict[str, str] = {}
