r"""Canonical key paths: resolve the 32-bit view and the CurrentControlSet link.

A key can have several paths for two reasons. On 64-bit Windows, a 32-bit program's access to
`Software` is redirected to `Software\Wow6432Node` ([MS-RRP] 3.1.1.4), except for keys that both
views share. Also, `System\CurrentControlSet` is a link to the control set in use.

A root must name the same key on every node, so the model makes two assumptions: control set 1 is
the current one, and the counterpart of a shared key under `Wow6432Node` is an ordinary key. A path
that is already under `Wow6432Node` is not redirected again.

The tables follow the HKEY_LOCAL_MACHINE entries of win32 WinProg64/shared-registry-keys for Windows
Server 2008 R2 and later. They were written without access to that page, so verify an entry before
you rely on it. A key that is not listed inherits the behaviour of its nearest listed ancestor.
For example, `Software\Classes\.txt` is shared because `Software\Classes` is, and
`Software\Classes\CLSID\{...}` is redirected. All keys outside `Software` are shared.
"""

from functools import cache, lru_cache

from clusckpt_model.names import SEPARATOR, FoldedPath, Path, fold_path, parse_path
from clusckpt_spec.formats.cluster import Platform, View

_SHARED = r"""
Software\Classes
Software\Clients
Software\Microsoft\COM3
Software\Microsoft\Cryptography\Calais\Current
Software\Microsoft\Cryptography\Calais\Readers
Software\Microsoft\Cryptography\Services
Software\Microsoft\CTF\SystemShared
Software\Microsoft\CTF\TIP
Software\Microsoft\DFS
Software\Microsoft\Driver Signing
Software\Microsoft\EnterpriseCertificates
Software\Microsoft\EventSystem
Software\Microsoft\MSMQ
Software\Microsoft\Non-Driver Signing
Software\Microsoft\Notepad\DefaultFonts
Software\Microsoft\OLE
Software\Microsoft\RAS
Software\Microsoft\RPC
Software\Microsoft\Shared Tools\MSInfo
Software\Microsoft\SystemCertificates
Software\Microsoft\TermServLicensing
Software\Microsoft\Transaction Server
Software\Microsoft\Windows\CurrentVersion\App Paths
Software\Microsoft\Windows\CurrentVersion\Control Panel\Cursors\Schemes
Software\Microsoft\Windows\CurrentVersion\Explorer\AutoplayHandlers
Software\Microsoft\Windows\CurrentVersion\Explorer\DriveIcons
Software\Microsoft\Windows\CurrentVersion\Explorer\KindMap
Software\Microsoft\Windows\CurrentVersion\Group Policy
Software\Microsoft\Windows\CurrentVersion\Policies
Software\Microsoft\Windows\CurrentVersion\PreviewHandlers
Software\Microsoft\Windows\CurrentVersion\Setup
Software\Microsoft\Windows\CurrentVersion\Telephony\Locations
Software\Microsoft\Windows NT\CurrentVersion\Console
Software\Microsoft\Windows NT\CurrentVersion\FontDpi
Software\Microsoft\Windows NT\CurrentVersion\FontLink
Software\Microsoft\Windows NT\CurrentVersion\FontMapper
Software\Microsoft\Windows NT\CurrentVersion\Fonts
Software\Microsoft\Windows NT\CurrentVersion\FontSubstitutes
Software\Microsoft\Windows NT\CurrentVersion\Gre_Initialize
Software\Microsoft\Windows NT\CurrentVersion\Image File Execution Options
Software\Microsoft\Windows NT\CurrentVersion\LanguagePack
Software\Microsoft\Windows NT\CurrentVersion\NetworkCards
Software\Microsoft\Windows NT\CurrentVersion\Perflib
Software\Microsoft\Windows NT\CurrentVersion\Ports
Software\Microsoft\Windows NT\CurrentVersion\Print
Software\Microsoft\Windows NT\CurrentVersion\ProfileList
Software\Microsoft\Windows NT\CurrentVersion\Time Zones
Software\Policies
Software\RegisteredApplications
"""

_REDIRECTED = r"""
Software
Software\Classes\CLSID
Software\Classes\DirectShow
Software\Classes\Interface
Software\Classes\Media Type
Software\Classes\MediaFoundation
"""


def _parse_table(lines: str) -> frozenset[FoldedPath]:
    return frozenset(fold_path(tuple(line.split(SEPARATOR))) for line in lines.split("\n") if line)


SHARED_KEYS = _parse_table(_SHARED)
"""The subkeys of `Software` that are the same key in both views."""

REDIRECTED_KEYS = _parse_table(_REDIRECTED)
"""The keys of which each view has its own copy."""

_MAX_TABLE_DEPTH = max(map(len, SHARED_KEYS | REDIRECTED_KEYS))


def is_shared(key: FoldedPath) -> bool:
    """Return whether a path names the same key in both views.

    >>> is_shared(("SOFTWARE", "POLICIES", "X")), is_shared(("SOFTWARE", "X"))
    (True, False)
    """
    for length in range(min(len(key), _MAX_TABLE_DEPTH), 0, -1):
        if key[:length] in SHARED_KEYS:
            return True
        if key[:length] in REDIRECTED_KEYS:
            return False
    return True


ALTERNATE = "Wow6432Node"
"""The subkey of Software that holds the 32-bit view."""

CURRENT_CONTROL_SET = "CurrentControlSet"
"""The subkey of System that is a link to the control set in use."""

_ALTERNATE_KEY = fold_path(("Software", ALTERNATE))
_SYSTEM = fold_path(("System",))


def canonical(
    path: Path, view: View = "native", *, platform: Platform = "x64", current_set: int = 1
) -> Path:
    """Return the path under which the model stores a key.

    Args:
        path: the path as the caller wrote it.
        view: the caller's registry view.
        platform: the platform of the node. x86 has only the native view.
        current_set: the number of the control set that is in use.

    >>> canonical(("Software", "Acme"), "32")
    ('Software', 'Wow6432Node', 'Acme')
    >>> canonical(("SYSTEM", "ControlSet001", "Services"))
    ('SYSTEM', 'CurrentControlSet', 'Services')
    """
    if view == "32" and platform == "x64":
        path = _redirect(path)
    return _in_current_control_set(path, current_set)


def in_32bit_view(path: Path) -> Path:
    """Return the native path of a key in the 32-bit view of 64-bit Windows ([MS-RRP] 3.1.1.4).

    >>> in_32bit_view(("Software", "Acme")), in_32bit_view(("System", "Setup"))
    (('Software', 'Wow6432Node', 'Acme'), ('System', 'Setup'))
    """
    return canonical(path, "32")


def _redirect(path: Path) -> Path:
    """Insert Wow6432Node into a path, unless the key is shared or already redirected."""
    folded = fold_path(path)
    if folded[:2] == _ALTERNATE_KEY or is_shared(folded):
        return path
    return (path[0], ALTERNATE, *path[1:])


@cache
def _control_set(number: int) -> FoldedPath:
    return fold_path((f"ControlSet{number:03d}",))


def _in_current_control_set(path: Path, current_set: int) -> Path:
    """Replace the number of the active control set in a path with CurrentControlSet."""
    if fold_path(path[:1]) != _SYSTEM or fold_path(path[1:2]) != _control_set(current_set):
        return path
    return (path[0], CURRENT_CONTROL_SET, *path[2:])


@lru_cache(maxsize=1 << 14)
def key_path(key: str, view: View = "native", platform: Platform = "x64") -> FoldedPath:
    r"""Return the canonical, folded path of a key.

    >>> key_path("Software\\Acme", "32") == key_path("SOFTWARE\\Wow6432Node\\ACME")
    True
    """
    return fold_path(canonical(parse_path(key), view, platform=platform))
