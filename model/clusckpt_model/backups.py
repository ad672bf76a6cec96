"""The files that BackupClusterDatabase writes, and the paths that it accepts.

Source: sdk-api, BackupClusterDatabase. A backup consists of `chk????.tmp`, `quolog.log`, a folder
of checkpoint files for each resource, and `Clusbackup.dat`, which marks the backup as complete.
"""

import re

from clusckpt_model.names import Folded, fold
from clusckpt_model.state import Backup, CheckpointKind, NoTree
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.readings import Reading

_EXTENSIONS = {
    "cpt-and-cpr": {CheckpointKind.REGISTRY: "CPT", CheckpointKind.CRYPTO: "CPR"},
    "all-cpt": {CheckpointKind.REGISTRY: "CPT", CheckpointKind.CRYPTO: "CPT"},
    "all-cpr": {CheckpointKind.REGISTRY: "CPR", CheckpointKind.CRYPTO: "CPR"},
}
"""The file extension of each kind of checkpoint, for each choice of A35."""

_BACKUP_FILE_NAME = re.compile(
    r"chk[^\\/]{0,8}\.tmp|quolog\.log|clusbackup\.dat|[^\\/]+\.cp[tr]", re.IGNORECASE
)


def backup_id(path: str) -> Folded:
    r"""Return what identifies a backup. Its path may have any case, and a trailing backslash.

    >>> backup_id("D:\\Backup\\") == backup_id("d:\\backup")
    True
    """
    return fold(path.rstrip("\\"))


def has_file_name(path: str) -> bool:
    r"""Return whether a backup path ends with the name of a backup file.

    Such a path fails with ERROR_DIRECTORY: "the path must not have a file name in it". Any other
    last component could be a folder, so it is accepted.

    >>> has_file_name("D:\\Backup\\Clusbackup.dat"), has_file_name("D:\\Backup")
    (True, False)
    """
    return _BACKUP_FILE_NAME.fullmatch(re.split(r"[\\/]", path)[-1]) is not None


def manifest(backup: Backup, reading: Reading) -> frozenset[str]:
    """Return the file names in a backup, with `?` for each character that is not documented.

    A resource's folder is named after its GUID, or after the resource if the GUID is unknown.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules.removal import full_backup
    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> sorted(manifest(full_backup(two_nodes()), MSCS_PAGE))
    ['Clusbackup.dat', 'chk????.tmp', 'quolog.log']
    """
    extensions = _EXTENSIONS[reading[AmbiguityID.A35]]
    files = {"chk????.tmp", "quolog.log", "Clusbackup.dat"}
    for name, resource in backup.resources.items():
        folder = resource.id or resource.name
        kept = sorted(entry for owner, entry in backup.copies if owner == name)
        for number, entry in enumerate(kept, start=1):
            if not isinstance(backup.copies[name, entry], NoTree):
                files.add(f"{folder}\\{number:08d}.{extensions[entry.kind]}")
    return frozenset(files)
