"""Static checks on the structure of the PowerShell adapter."""

import re
from importlib.resources import files
from typing import get_args

from clusckpt_spec.formats.adapter import ADAPTER_PROTOCOL, Observable
from clusckpt_spec.formats.events import AnyEvent, InternalEvent

ADAPTER = files("clusckpt").joinpath("data", "adapters", "windows", "ClusterAdapter.ps1")
SOURCE = ADAPTER.read_text(encoding="utf-8")
TOKEN = re.compile(
    r"""(?P<comment><\#.*?\#>|\#[^\n]*)|(?P<text>'(?:[^']|'')*'|"(?:[^"`]|`.)*")|(?P<other>.)""",
    re.DOTALL,
)


def code_of(source: str) -> str:
    """Return the source without comments and quoted strings."""
    return "".join(found["other"] or "" for found in TOKEN.finditer(source))


def listed(name: str) -> list[str]:
    """The names in a list of the adapter."""
    found = re.search(rf"^\${name} = @\((.*?)\)", SOURCE, re.DOTALL | re.MULTILINE)
    return re.findall(r"'(\w+)'", found[1]) if found else []


def functions() -> set[str]:
    """The functions that it defines."""
    return set(re.findall(r"^function ([\w-]+)", SOURCE, re.MULTILINE))


def test_every_call_has_a_function() -> None:
    """The capabilities list only trace calls, and exactly those have a function."""
    calls = [*listed("Calls"), *re.findall(r"\$Calls \+= '(\w+)'", SOURCE)]
    known = {event.__name__ for event in get_args(AnyEvent)}
    internal = {event.__name__ for event in get_args(InternalEvent)}
    helpers = {"Invoke-Call", "Invoke-Method", "Invoke-RegistryWork"}

    assert len(calls) > 10
    assert set(calls) <= known - internal
    assert {f"Invoke-{call}" for call in calls} == {
        name for name in functions() - helpers if name.startswith("Invoke-")
    }


def test_methods_and_observations_match_the_protocol() -> None:
    """The adapter handles every method and fills only known observation fields."""
    methods = re.findall(
        r"^        '(\w+)' \{", SOURCE[SOURCE.index("function Invoke-Method") :], re.MULTILINE
    )

    assert methods == ["initialize", "reset", "observe", "list_subkeys", "shutdown"]
    assert listed("Observes")
    assert set(listed("Observes")) <= set(get_args(Observable))
    assert f"protocol = '{ADAPTER_PROTOCOL}'" in SOURCE


def test_no_function_is_unused_or_undefined() -> None:
    code = code_of(SOURCE)
    own = {name for name in functions() if not name.startswith("Invoke-")}

    assert [name for name in own if code.count(name) < 2] == []
    assert functions() >= {"Get-Field", "Assert-Allowed", "Get-OwnGroup", "Write-Response"}


def test_unsupported_calls_use_the_not_supported_code() -> None:
    """The kit skips calls that return -32602; any other error is a fault."""
    reasons = re.findall(r"Stop-Unsupported ['\"](.+?)['\"]", SOURCE)

    assert "this adapter cannot set up key containers" in reasons
    assert "this adapter cannot set up 32-bit Windows" in reasons
    assert "} catch [NotSupportedException] {\n            Write-Fault $id -32602" in SOURCE


def test_header_warns_that_the_adapter_is_untested() -> None:
    assert "NOT RUN BY THE AUTHORS ON A CLUSTER" in SOURCE[:600]


def test_only_allowed_keys_are_written() -> None:
    """Every call that writes a key goes through the check of the allowed roots."""
    writers = re.findall(
        r"^function (Invoke-Reg\w+)\(\$Parameters\) \{(.*?)\}", SOURCE, re.MULTILINE | re.DOTALL
    )

    assert len(writers) == 6
    assert [name for name, body in writers if "Write-Key" not in body] == []
