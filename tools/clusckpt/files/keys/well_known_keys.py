"""The registry keys and key containers that keep their names when the others get pseudonyms."""

import re
from typing import Final

from clusckpt_model.names import Folded, join_path
from clusckpt_model.registry.views import SHARED_KEYS

NODE_CONTAINERS: Final = frozenset({"IISWASKEY", "IISCONFIGURATIONKEY"})
"""The folded names of the containers with which IIS encrypts its configuration on each node."""

_BRANCHES: Final = re.compile(
    r"""
    HKLM:? | HKEY_LOCAL_MACHINE | CLUSTER
    | SOFTWARE (?:\\WOW6432NODE)? (?:
        \\CLASSES (?:\\(?:CLSID|DIRECTSHOW|INTERFACE|MEDIA\ TYPE|MEDIAFOUNDATION))?
        | \\(?:CLIENTS|MICROSOFT|POLICIES|REGISTEREDAPPLICATIONS)
        | \\ODBC (?:\\ODBC(?:INST)?\.INI)?
        | \\IBM (?:\\ADSM (?:\\CURRENTVERSION (?:\\BACKUPCLIENT (?:\\NODES)?)?)?)?
    )?
    | SYSTEM (?:\\(?:CURRENTCONTROLSET|CONTROLSET\d{3}) (?:
        \\(?:CONTROL|ENUM|HARDWARE\ PROFILES|POLICIES|SERVICES)
        | \\CONTROL\\(?:COMPUTERNAME|LSA|SECURITYPROVIDERS(?:\\SCHANNEL)?)
        | \\SERVICES\\(?:CERTSVC|MSEXCHANGE(?:DS|IS|MTA|SA)|MSMQ|MSDTC|NETLOGON|TCPIP6?)
            (?:\\(?:CONFIGURATION|PARAMETERS(?:PRIVATE|PUBLIC|SYSTEM)))?
        | \\SERVICES\\[^\\]+\\(?:PARAMETERS|PERFORMANCE)
    )?)?
    """,
    re.VERBOSE,
)
"""Matches the upper-case paths outside Microsoft's key whose last component is public."""

_BELOW_MICROSOFT: Final = re.compile(r"SOFTWARE(?:\\WOW6432NODE)?\\MICROSOFT\\(?P<rest>.+)")

_OF_MICROSOFT: Final = re.compile(
    r"""
    (?:MICROSOFT\ SQL\ SERVER|MSSQLSERVER)
    | MICROSOFT\ SQL\ SERVER\\(?:[0-9]{2,3}|INSTANCE\ NAMES|MSSQL|SERVICES|SHAREDCODE|TOOLS)
    | (?:MICROSOFT\ SQL\ SERVER\\[^\\]+|MSSQLSERVER) \\(?:
        CLUSTER|CPE|PROVIDERS|REPLICATION|SETUP|SQLSERVERAGENT|SQLSERVERSCP
        | MSSQLSERVER (?:\\(?:CURRENTVERSION|PARAMETERS|SUPERSOCKETNETLIB))?
    )
    | SQL\ SERVER\ CRYPTOGRAPHIC\ PROVIDER
    | EXCHANGE (?:\\BACKUPINFORMATION)?
    | MSDTC | MSMQ (?:\\(?:CLUSTERED\ QMS|PARAMETERS))?
    | SERVERMANAGEMENTGATEWAY
    | WINDOWS\\CURRENTVERSION\\(?:INSTALLER|UNINSTALL)
    """,
    re.VERBOSE,
)
"""Matches the keys below Microsoft's that a review recognizes, or that every instance has."""

_IN_VIEWS: Final = frozenset(
    join_path(key[2:depth]) for key in SHARED_KEYS for depth in range(3, len(key) + 1)
)
"""The keys below Microsoft's whose names decide whether both registry views share a key."""

_PROVIDER: Final = re.compile(
    r"""MICROSOFT (?:\ (?:
        AES|AND|BASE|CARD|CRYPTO|CRYPTOGRAPHIC|DH|DIFFIE-HELLMAN|DSS|ENHANCED|KEY|PLATFORM|PROVIDER
        |\(PROTOTYPE\)|RSA|SCHANNEL|SMART|SOFTWARE|STORAGE|STRONG|V1\.0
    ))+""",
    re.VERBOSE,
)


def is_well_known(path: Folded) -> bool:
    """Return whether the last name of a key is one of Windows' own, or of a published product."""
    if match := _BELOW_MICROSOFT.fullmatch(path):
        return match["rest"] in _IN_VIEWS or bool(_OF_MICROSOFT.fullmatch(match["rest"]))
    return bool(_BRANCHES.fullmatch(path))


def is_below_microsoft(path: Folded) -> bool:
    """Return whether a key is where SQL Server may name one after an instance."""
    return bool(_BELOW_MICROSOFT.fullmatch(path))


def is_well_known_provider(name: Folded) -> bool:
    """Return whether the name of a provider has only the words of those that Windows ships."""
    return bool(_PROVIDER.fullmatch(name))
