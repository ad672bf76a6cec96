"""The registry keys and key containers that keep their names when the others get pseudonyms."""

import re
from typing import Final

from clusckpt_model.names import Folded, join_path
from clusckpt_model.registry.views import SHARED_KEYS

NODE_CONTAINERS: Final = frozenset({"IISWASKEY", "IISCONFIGURATIONKEY"})
"""The folded names of the containers with which IIS encrypts its configuration on each node."""

WELL_KNOWN: Final = re.compile(
    r"""
    HKLM:? | HKEY_LOCAL_MACHINE | CLUSTER
    | SOFTWARE (?:\\WOW6432NODE)? (?:
        \\MICROSOFT (?:\\.*)?
        | \\CLASSES (?:\\(?:CLSID|DIRECTSHOW|INTERFACE|MEDIA\ TYPE|MEDIAFOUNDATION))?
        | \\(?:CLIENTS|POLICIES|REGISTEREDAPPLICATIONS)
        | \\IBM (?:\\ADSM (?:\\CURRENTVERSION (?:\\BACKUPCLIENT (?:\\NODES)?)?)?)?
    )?
    | SYSTEM (?:\\(?:CURRENTCONTROLSET|CONTROLSET\d{3}) (?:
        \\(?:CONTROL|ENUM|HARDWARE\ PROFILES|POLICIES|SERVICES)
        | \\SERVICES\\(?:CERTSVC|MSEXCHANGE\w+|MSMQ|MSDTC) (?:\\(?:CONFIGURATION|PARAMETERS\w*))?
        | \\SERVICES\\[^\\]+\\(?:PARAMETERS|PERFORMANCE)
    )?)?
    """,
    re.VERBOSE,
)
"""Matches the upper-case paths whose last component is public, unless it names an instance."""

_BELOW_MICROSOFT: Final = re.compile(r"SOFTWARE(?:\\WOW6432NODE)?\\MICROSOFT\\(?P<rest>.+)")

_IN_ADVICE: Final = re.compile(
    r"""
    MICROSOFT\ SQL\ SERVER (?:\\[^\\]+\\(?:CLUSTER|REPLICATION|SQLSERVERAGENT))?
    | SQL\ SERVER\ CRYPTOGRAPHIC\ PROVIDER
    | EXCHANGE (?:\\BACKUPINFORMATION)?
    | SERVERMANAGEMENTGATEWAY
    | WINDOWS\\CURRENTVERSION\\(?:INSTALLER|UNINSTALL)
    """,
    re.VERBOSE,
)
"""Matches the keys below Microsoft's that the warnings of a review recognize by name."""

_IN_VIEWS: Final = frozenset(
    join_path(key[2:depth]) for key in SHARED_KEYS for depth in range(3, len(key) + 1)
)
"""The keys below Microsoft's whose names decide whether both registry views share a key."""


def may_name_instance(path: Folded) -> bool:
    """Return whether a well-known key can be named after a SQL Server instance.

    An instance can have the name of a Windows key, such as MSMQ. Renaming that key would change
    what it means.
    """
    match = _BELOW_MICROSOFT.fullmatch(path)
    if match is None:
        return False
    return match["rest"] not in _IN_VIEWS and not _IN_ADVICE.fullmatch(match["rest"])
