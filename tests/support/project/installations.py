"""Install clusckpt in each supported way, outside the repository, and run typical commands.

The matrix covers a wheel, an sdist and a git URL (of the last commit), each with and without
extras. Needs network access.
"""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.markup import escape
from rich.table import Table

REPOSITORY = Path(__file__).resolve().parents[3]
DATA = REPOSITORY / "tools" / "clusckpt" / "data"
WAYS = ("wheel", "sdist", "git URL")
EXTRAS = "[fleet,proofs,pytest]"
SCRIPTS = "Scripts" if sys.platform == "win32" else "bin"

JOBS = (
    (0, "clusckpt --version"),
    (0, "clusckpt demo --quick"),
    (1, "clusckpt review page-example.yaml"),
    (1, "clusckpt review page-example.yaml --format html --output page.html"),
    (0, "clusckpt check kb912397-setting-comes-back.jsonl"),
    (0, "python -m pytest test_unrelated.py"),
    (0, "python -m pytest test_fixtures.py"),
)
"""The commands to run, each with its expected exit status."""

JOBS_WITH_EXTRAS = (
    (1, "clusckpt review --fleet . --glob=*.yaml --parquet --output results"),
    (0, "python -m clusckpt.design.fleet.scheduler"),
)
"""The commands that need extras: a fleet review, and an import of the Dask scheduler module."""

FILES = (
    DATA / "clusters" / "page-example.yaml",
    DATA / "incidents" / "kb912397-setting-comes-back.jsonl",
)
TESTS = {
    "test_unrelated.py": "def test_it(): pass",
    "test_fixtures.py": """
def test_it(checkpoint_cluster, checkpoint_oracle):
    saw, key = checkpoint_oracle.saw, "Software\\\\Acme"
    checkpoint_oracle.begin(checkpoint_cluster)
    saw("OnlineClusterResource", resource="SQL", returned=0)
    saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
    saw("MoveClusterGroup", group="G", node="N2", states={"SQL": "Online"})
    saw("Observe", registry={"N2": {key: {"Port": 2}}}, whole_tree=True)
""",
}
"""Sample user tests, which the pytest commands run."""


@dataclass(frozen=True, slots=True)
class Installation:
    """One point in the matrix: package source and extras."""

    way: str
    extras: str

    def requirement(self, built: Path) -> str:
        """Return the requirement to pass to pip, in the form that the README gives."""
        urls = {
            "wheel": next(built.glob("*.whl")).as_uri(),
            "sdist": next(built.glob("*.tar.gz")).as_uri(),
            "git URL": f"git+{REPOSITORY.as_uri()}",
        }
        return f"clusckpt{self.extras} @ {urls[self.way]}"


def build(folder: Path) -> None:
    """Make a wheel and an sdist of this tree."""
    hatch = [sys.executable, "-m", "hatchling", "build", "--directory", str(folder)]
    run(hatch, REPOSITORY)


def run(command: Sequence[str], folder: Path) -> subprocess.CompletedProcess[str]:
    """Run a command in a folder, without this repository on the Python path."""
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    return subprocess.run(  # noqa: S603 - our own commands
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False
    )


def failures(installation: Installation, built: Path, folder: Path) -> Iterator[str]:
    """Install clusckpt in an empty folder, run the commands, and yield a message per failure."""
    scripts = folder / "environment" / SCRIPTS
    run([sys.executable, "-m", "venv", "--without-pip", "environment"], folder)
    pip = [
        sys.executable,
        "-m",
        "pip",
        "--python",
        str(scripts / "python"),
        "install",
        "--quiet",
    ]
    installed = run([*pip, installation.requirement(built), "pytest"], folder)
    if installed.returncode:
        yield f"pip: {installed.stderr.strip().splitlines()[-1]}"
        return
    for path in FILES:
        shutil.copy(path, folder)
    for name, text in TESTS.items():
        (folder / name).write_text(text, encoding="utf-8")
    for status, command in (*JOBS, *(JOBS_WITH_EXTRAS if installation.extras else ())):
        program, *arguments = command.split()
        done = run([str(scripts / program), *arguments], folder)
        if done.returncode != status:
            last = (done.stderr or done.stdout).strip().splitlines()[-1:]
            yield f"{command}: status {done.returncode} ({' '.join(last)})"


def main() -> int:
    """Test the installations and print a table. Return 1 if any fails."""
    plan = [Installation(way, extras) for way in WAYS for extras in ("", EXTRAS)]
    table = Table("from", "extras", "jobs")
    failed = False
    with TemporaryDirectory() as built:
        build(Path(built))
        for installation in plan:
            with TemporaryDirectory() as folder:
                found = list(failures(installation, Path(built), Path(folder)))
            failed |= bool(found)
            result = "\n".join(found) or "all work"
            row = installation.way, installation.extras
            table.add_row(*map(escape, (*row, result)))
            sys.stderr.write(f"{' '.join(row)}: {result}\n")
    Console().print(table)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
