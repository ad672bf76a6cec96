"""The example adapter in C# builds without NuGet, conforms, and violates with a planted bug."""

import shutil
import subprocess
from importlib.resources import files

import pytest

import clusckpt
from tests.support.suite.programs import program

RESTORE = "registries[node][path] = Clone(values);"


@pytest.mark.long
@pytest.mark.parametrize(
    ("restore", "verdict"),
    [(RESTORE, "conforms"), ("registries[node][path] = new Key();", "violates")],
    ids=["correct", "loses every value"],
)
@pytest.mark.usefixtures("awkward_data")
def test_the_example_gets_its_verdict(restore, verdict, tmp_path, monkeypatch):
    dotnet = program("dotnet")
    monkeypatch.setenv("DOTNET_CLI_HOME", str(tmp_path))
    monkeypatch.setenv("DOTNET_CLI_TELEMETRY_OPTOUT", "1")
    monkeypatch.setenv("DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE", "1")
    monkeypatch.setenv("DOTNET_GENERATE_ASPNET_CERTIFICATE", "false")
    monkeypatch.setenv("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1")
    folder = tmp_path / "csharp"
    shutil.copytree(str(files("clusckpt") / "data/examples/csharp"), folder)
    source = (folder / "Cluster.cs").read_text(encoding="utf-8")
    (folder / "Cluster.cs").write_text(source.replace(RESTORE, restore), encoding="utf-8")
    build = [dotnet, "build", "--output", "out", "--disable-build-servers", "-warnaserror"]
    subprocess.run(build, cwd=folder, check=True)  # noqa: S603 - our sources
    report = clusckpt.conform(
        [dotnet, str(folder / "out/Adapter.dll")],
        budget=50,
        require=["CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"],
    )

    assert (report.verdict, report.faults) == (verdict, ()), str(report)
