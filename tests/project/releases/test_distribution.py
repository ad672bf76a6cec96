"""The wheel contains everything that the commands need, and the lock files match it."""

import os
import re
import shutil
import subprocess
import sys
import zipfile
from importlib.metadata import PackageNotFoundError, requires
from pathlib import Path

import pytest
from hatchling.build import build_wheel
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version

from tests.support.suite.programs import python_package

REPOSITORY = Path(__file__).resolve().parents[3]
PINNED = re.compile(r"^(?P<name>[a-z0-9-]+)==(?P<version>[^ \n]+)", re.MULTILINE)


def pinned(lock: str) -> dict[str, Version]:
    """Return the versions that a lock file pins."""
    text = (REPOSITORY / ".ci" / lock).read_text(encoding="utf-8")
    return {found["name"]: Version(found["version"]) for found in PINNED.finditer(text)}


def needed(package: str, environment: dict[str, str]) -> set[str]:
    """Return the direct and transitive dependencies of a package in an environment."""
    found: set[str] = set()
    waiting = [package]
    while waiting:
        for requirement in asked(waiting.pop()):
            name = canonicalize_name(requirement.name)
            marker = requirement.marker
            if name not in found and (marker is None or marker.evaluate(environment)):
                found.add(name)
                waiting.append(name)
    return found


def asked(package: str) -> list[Requirement]:
    """Return the requirements of a package, or none if it is not installed on this platform."""
    try:
        return [Requirement(one) for one in requires(package) or ()]
    except PackageNotFoundError:
        return []


def test_the_windows_lock_is_complete() -> None:
    """The lock has every Windows dependency, at the versions in .ci/requirements.lock."""
    windows = {
        "extra": "",
        "os_name": "nt",
        "platform_system": "Windows",
        "python_full_version": "3.15.0",
        "python_version": "3.15",
        "sys_platform": "win32",
    }
    lock = pinned("windows.lock")

    assert "colorama" in lock
    assert needed("clusckpt", windows) - lock.keys() == set()
    assert lock.items() <= pinned("requirements.lock").items()


PIP = """
import pathlib, sys
MADE = {
    "wheel": ("--wheel-dir", "clusckpt-9.9-py3-none-any.whl"),
    "download": ("--dest", "z3_solver-5.whl"),
}
option, name = MADE[sys.argv[1]]
if "--python-version=3.1" in sys.argv:
    sys.exit(1)
folder = pathlib.Path(sys.argv[sys.argv.index(option) + 1])
(folder / name).write_text(" ".join(sys.argv))
"""


def zipped(folder: Path, python: str) -> subprocess.CompletedProcess[str]:
    """Build the offline zip with a mock pip that only reports its arguments."""
    (folder / "pip").mkdir()
    (folder / "pip" / "__init__.py").touch()  # or an installed pip would be found first
    (folder / "pip" / "__main__.py").write_text(PIP, encoding="utf-8")
    command = [sys.executable, REPOSITORY / ".ci" / "offline.py", "--python", python]
    return subprocess.run(  # noqa: S603 - our own command
        [*command, "--output", folder],
        env={**os.environ, "PYTHONPATH": str(folder)},
        capture_output=True,
        text=True,
        check=False,
    )


def test_offline_zip_has_wheels_licenses_and_instructions(tmp_path: Path) -> None:
    """The wheels are those for the selected Python version."""
    made = Path(zipped(tmp_path, "3.15").stdout.strip())

    assert made == tmp_path / "clusckpt-9.9-python3.15-win_amd64.zip"
    with zipfile.ZipFile(made) as packed:
        ours, theirs = "clusckpt-9.9-py3-none-any.whl", "z3_solver-5.whl"
        licenses = ["LICENSE", "cytoscape-3.35.1.LICENSE"]
        assert packed.namelist() == ["INSTALL.txt", *licenses, ours, theirs]
        assert b"--no-index --find-links . clusckpt-9.9-py3-none-any.whl\r\n" in packed.read(
            "INSTALL.txt"
        )
        assert b"--python-version=3.15 --platform=win_amd64" in packed.read(theirs)


def test_missing_wheel_prevents_the_offline_zip(tmp_path: Path) -> None:
    """If pip finds no wheel, the command prints a hint, writes no zip and exits with 2."""
    refused = zipped(tmp_path, "3.1")

    assert refused.returncode == 2
    assert "pip got no wheels for Python 3.1 on win_amd64" in refused.stderr
    assert list(tmp_path.glob("*.zip")) == []


def test_each_lower_bound_is_the_tested_release() -> None:
    lock = pinned("requirements.lock")
    bounds = {
        canonicalize_name(one.name): Version(str(one.specifier).removeprefix(">="))
        for one in asked("clusckpt")
        if one.marker is None or "dev" not in str(one.marker)
    }

    assert "z3-solver" in bounds
    assert "pytest" in bounds
    assert bounds.items() <= lock.items()


@pytest.fixture(scope="module")
def unpacked(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The wheel, built from this tree and unpacked."""
    folder = tmp_path_factory.mktemp("wheel")
    before = Path.cwd()
    os.chdir(REPOSITORY)
    try:
        name = build_wheel(str(folder))
    finally:
        os.chdir(before)
    with zipfile.ZipFile(folder / name) as wheel:
        wheel.extractall(folder / "unpacked")
    return folder / "unpacked"


@pytest.mark.long
def test_the_wheel_has_three_packages(unpacked: Path) -> None:
    """No top-level package named spec, model or proofs is installed."""
    folders = {path.name for path in unpacked.iterdir() if not path.name.endswith(".dist-info")}

    assert folders == {"clusckpt", "clusckpt_model", "clusckpt_spec", "clusckpt_proofs"}


def test_the_wheel_has_every_file_of_the_packages(unpacked: Path) -> None:
    """Schemas, templates, bundled clusters and incidents are in the wheel, byte for byte."""
    for root, package in (
        ("spec", "clusckpt_spec"),
        ("model", "clusckpt_model"),
        ("tools", "clusckpt"),
        ("proofs", "clusckpt_proofs"),
    ):
        source = REPOSITORY / root / package
        files = [path for path in source.rglob("*") if path.is_file()]
        kept = [path for path in files if "__pycache__" not in path.parts]

        assert kept
        for path in kept:
            packed = unpacked / package / path.relative_to(source)
            assert packed.read_bytes() == path.read_bytes()


@pytest.mark.long(keep=["arguments2"])
@pytest.mark.parametrize(
    "arguments", [("demo", "--quick"), ("rules", "CKPT-CAPTURE-ONLINE"), ("prove", "--help")]
)
def test_commands_run_from_the_wheel(
    unpacked: Path, tmp_path: Path, arguments: tuple[str, ...]
) -> None:
    """The commands run from the unpacked wheel alone, outside the repository."""
    command = [sys.executable, "-c", "from clusckpt.cli import main; main()", *arguments]
    environment = {**os.environ, "PYTHONPATH": str(unpacked)}
    finished = subprocess.run(  # noqa: S603 - our own command
        command, cwd=tmp_path, env=environment, capture_output=True, check=False, timeout=120
    )

    assert finished.returncode == 0, finished.stderr.decode()


EXAMPLES = {
    "graph": ("query_graph.py", 0, "Payroll and Billing: one-failure"),
    "review": ("run_review.py", 0, "one-failure Billing Payroll"),
    "state": ("read_state.py", 0, "Online N2 {'Port': 1}"),
    "conform": ("run_conform.py", 0, "conforms\n"),
    "stateful": ("-m pytest -W error test_replicator.py", 0, "1 passed"),
    "short stateful": (
        "-m pytest -W error test_replicator.py --hypothesis-profile=few",
        0,
        "1 passed",
    ),
    "short query": (
        "-m clusckpt prove --invariant own_data.py --design cluster.yaml",
        1,
        "violated",
    ),
    "queries": (
        "-m clusckpt prove --invariant questions.py --steps 6",
        1,
        "reachable: runs_with_foreign_data",
    ),
}


@pytest.mark.long
@pytest.mark.parametrize("name", EXAMPLES)
def test_examples_run_from_the_wheel(unpacked, tmp_path, name):
    """Each runs in a copy of docs/examples outside the checkout."""
    arguments, status, expected = EXAMPLES[name]
    folder = shutil.copytree(REPOSITORY / "docs" / "examples", tmp_path / "examples")
    profile = "import hypothesis\nhypothesis.settings.register_profile('few', max_examples=4)\n"
    (folder / "conftest.py").write_text(profile, encoding="utf-8")
    finished = subprocess.run(  # noqa: S603 - our own examples
        [sys.executable, *arguments.split()],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(unpacked)},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )

    assert finished.returncode == status, finished.stdout + finished.stderr
    assert expected in finished.stdout


def test_every_package_of_the_wheel_is_marked_as_typed(unpacked):
    packages = [path for path in unpacked.iterdir() if not path.name.endswith(".dist-info")]

    assert [path.name for path in packages if not (path / "py.typed").is_file()] == []


TYPED_PROGRAM = """\
from clusckpt import ReferenceCluster, resource_graph

registry = {"N1": {"App": {"Port": 1, "Name": "web"}}}
cluster = ReferenceCluster(resources={"SQL": ["App"]}, registry=registry)
print(cluster.stored_copy("SQL", "App")["App"]["Port"], resource_graph("cluster.yaml").edges)
cluster.onlien("SQL")
cluster.crash(1)

from clusckpt.pytest_plugin import CheckpointOracle
from clusckpt.stateful import CheckpointMachine

CheckpointOracle().watch(ReferenceCluster).onlin("SQL")
CheckpointOracle().watch(ReferenceCluster).set_value("N1", "App", "Data", b"1")

class Machine(CheckpointMachine):
    create_system = ReferenceCluster
    left_out = ["QuorumChange"]

from clusckpt.pytest_plugin import CheckpointOrakel
"""


@pytest.mark.long
def test_mypy_finds_only_the_mistakes_in_a_users_program(unpacked, tmp_path):
    python_package("mypy")
    (tmp_path / "program.py").write_text(TYPED_PROGRAM, encoding="utf-8")
    finished = subprocess.run(
        [sys.executable, "-m", "mypy", "--strict", "program.py"],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(unpacked)},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    errors = [line for line in finished.stdout.splitlines() if ": error: " in line]

    assert [(line.split(":")[1], line.split()[-1]) for line in errors] == [
        ("6", "[attr-defined]"),
        ("7", "[arg-type]"),
        ("12", "[attr-defined]"),
        ("19", "[attr-defined]"),
    ], finished.stdout
