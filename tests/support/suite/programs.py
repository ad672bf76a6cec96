"""External programs that some tests need.

A test whose program is missing is skipped with the reason. The gate installs every program and
sets CLUSCKPT_REQUIRE_PROGRAMS, which turns such a skip into a failure.
"""

import os
import shutil
import subprocess
from functools import cache
from importlib.util import find_spec
from pathlib import Path

import pytest

SYSTEM_PYTHON = "/usr/bin/python3"
PACKAGES = {
    "cc": "gcc",
    "chromedriver": "chromium-driver",
    "dot": "graphviz",
    "dotnet": "dotnet-sdk",
    "net": "samba-common-bin",
    "node": "nodejs",
    "pdftotext": "poppler-utils",
    "pwsh": "powershell",
}
"""The package of each program that is not in a package of its own name."""


def are_required():
    """Return whether a missing program or development tool fails a test."""
    return bool(os.environ.get("CLUSCKPT_REQUIRE_PROGRAMS"))


def missing(what, package):
    """Skip the running test, or fail it in the gate."""
    stop = pytest.fail if are_required() else pytest.skip
    stop(f"{what} not found: install the package {package}")


def program(name, *alternatives):
    """Return the path of a program."""
    for candidate in (name, *alternatives):
        if path := shutil.which(candidate):
            return path
    return missing(name, PACKAGES.get(name, name))


def python_package(name):
    """Require a Python package that the test does not import itself, such as mypy."""
    if find_spec(name) is None:
        missing(name, name)


def c_compiler():
    """Return a C compiler that finds cJSON."""
    if not _succeeds(program("cc"), "-E", "-include", "cjson/cJSON.h", "-x", "c", os.devnull):
        missing("cJSON.h", "libcjson-dev")
    return program("cc")


def perl():
    """Return a Perl that has JSON::PP, which a minimal Debian lacks."""
    if not _succeeds(program("perl"), "-MJSON::PP", "-e", "1"):
        missing("JSON::PP", "perl")
    return program("perl")


def older_python(version):
    """Return a Python such as 3.9: on the path, from pyenv, or from .ci/stages."""
    pyenv = Path(os.environ.get("PYENV_ROOT", Path.home() / ".pyenv"))
    of_pyenv = sorted(pyenv.glob(f"versions/{version}.*/bin/python"))
    for candidate in (shutil.which(f"python{version}"), *of_pyenv):
        # A shim of pyenv may exist only to report that its version is not selected.
        if candidate and _succeeds(candidate, "-c", ""):
            return candidate
    return missing(f"Python {version}", f"python{version}")


def hivex_python():
    """Return a Python that can import hivex."""
    if not shutil.which(SYSTEM_PYTHON) or not _succeeds(SYSTEM_PYTHON, "-c", "import hivex"):
        missing("hivex", "python3-hivex")
    return SYSTEM_PYTHON


@cache
def _succeeds(*command):
    return subprocess.run(command, capture_output=True, check=False).returncode == 0  # noqa: S603 - fixed commands
