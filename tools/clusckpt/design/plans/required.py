"""The checkpoints that a product requires, by the sources of `design.advice`. No plan drops one."""

import re
from typing import Final

from clusckpt_model.names import FoldedPath, join_path

_REQUIRED: Final = {
    r"SYSTEM\\CURRENTCONTROLSET\\SERVICES\\CERTSVC": "a clustered certification authority",
    r"SOFTWARE\\MICROSOFT\\EXCHANGE\\BACKUPINFORMATION": "Exchange Server",
    r"SOFTWARE\\MICROSOFT\\SQL SERVER CRYPTOGRAPHIC PROVIDER": "SQL Server's key management",
    r"SOFTWARE\\MICROSOFT\\(?:MICROSOFT SQL SERVER\\[^\\]+|MSSQLSERVER)"
    r"\\(?:MSSQLSERVER|CLUSTER|REPLICATION|SQLSERVERAGENT)": "SQL Server",
}


def required_by(root: FoldedPath) -> str:
    """Return the product that needs a checkpoint of a key, or an empty string if none is known."""
    key = join_path(root).replace("\\WOW6432NODE", "", 1)
    needed = (
        product
        for pattern, product in _REQUIRED.items()
        if re.fullmatch(rf"{pattern}(?!\\PERFORMANCE\b)(?:\\.*)?", key)
    )
    return next(needed, "")
