#!/usr/bin/env python3
"""Build a zip file for installing clusckpt on a Windows machine without network access.

    python .ci/offline.py --python 3.15        the Python version on the target machine

The zip holds the clusckpt wheel, the wheels of its dependencies as pinned in .ci/windows.lock, the
licences and installation instructions. Building it needs pip and network access, and works on Linux
and Windows.
"""

import argparse
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from zipfile import ZipFile

REPOSITORY = Path(__file__).resolve().parent.parent
LICENSES = (
    REPOSITORY / "LICENSE",
    *REPOSITORY.glob("tools/clusckpt/design/review/formats/templates/*.LICENSE"),
)
HOW_TO_INSTALL = """\
clusckpt for Python {python} ({platform}), to be installed without a network

1. Unpack the zip, and open a console in the folder with this file.
2. Run, with Python {python}:

   python -m pip install --no-index --find-links . {wheel}

3. Run the demo:

   python -m clusckpt demo

If several Python versions are installed, use py -{python} instead of python.
"""


def gather(folder: Path, python: str, platforms: list[str]) -> str:
    """Put all wheels into a folder, and return the file name of the clusckpt wheel.

    Raises:
        subprocess.CalledProcessError: pip failed, and has printed the reason.
    """
    pinned = "--require-hashes", "--requirement", REPOSITORY / ".ci" / "windows.lock"
    target = f"--python-version={python}", *(f"--platform={one}" for one in platforms)
    _pip("wheel", "--wheel-dir", folder, REPOSITORY)
    (ours,) = folder.iterdir()
    _pip("download", "--only-binary=:all:", "--dest", folder, *target, *pinned)
    return ours.name


def _pip(command: str, *arguments: str | Path) -> None:
    pip = sys.executable, "-m", "pip", command, "--quiet", "--no-deps"
    subprocess.run([*pip, *arguments], check=True)  # noqa: S603 - our own command


def main() -> None:
    """Build the zip file and print its path."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    here = f"{sys.version_info.major}.{sys.version_info.minor}"
    parser.add_argument(
        "--python", default=here, help="target Python version (default: %(default)s)"
    )
    parser.add_argument(
        "--platform",
        action="append",
        help="wheel platform tag (default: win_amd64); may be repeated",
    )
    parser.add_argument("--output", type=Path, default=REPOSITORY / "dist", help="output folder")
    chosen = parser.parse_args()
    platforms = chosen.platform or ["win_amd64"]
    with TemporaryDirectory() as name:
        folder = Path(name)
        try:
            wheel = gather(folder, chosen.python, platforms)
        except subprocess.CalledProcessError:
            parser.error(
                f"pip got no wheels for Python {chosen.python} on {platforms[0]}, and says above "
                "why; next: see that it has a network, or choose another --python"
            )
        target = f"{wheel.split('-')[1]}-python{chosen.python}-{platforms[0]}"
        text = HOW_TO_INSTALL.format(python=chosen.python, platform=platforms[0], wheel=wheel)
        chosen.output.mkdir(parents=True, exist_ok=True)
        made = chosen.output / f"clusckpt-{target}.zip"
        with ZipFile(made, "w") as packed:
            # Notepad on older Windows versions needs CRLF line endings.
            packed.writestr("INSTALL.txt", text.replace("\n", "\r\n"))
            for path in (*LICENSES, *sorted(folder.iterdir())):
                packed.write(path, path.name)
    sys.stdout.write(f"{made}\n")


if __name__ == "__main__":
    main()
