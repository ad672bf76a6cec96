"""The console prints instructions, repeats a question after an invalid answer, and can resume."""

import json
from io import StringIO
from pathlib import Path
from typing import get_args
from unittest.mock import Mock

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.systems.command_lines import MANUAL_CALLS, command_line
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.console_view import ask_observation
from clusckpt.testkit.systems.prompts import MAX_ATTEMPTS, Dialogue
from clusckpt.testkit.systems.system import FaultKind, SystemFault
from clusckpt_spec.formats.adapter import Answer, ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    CreateClusterResource,
    CryptSetProvParam,
    DllOnline,
    FailClusterResource,
    InternalEvent,
    MoveClusterGroup,
    OnlineClusterResource,
    RegCreateKeyEx,
    RegDeleteValue,
    RegOpenKeyEx,
    RegSetKeySecurity,
    RegSetValueEx,
    TraceOnly,
)
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.values import RawValue
from tests.support.messages import assert_facts
from tests.support.model.drive import ADD, ADD_CRYPTO, DELETE, DELETE_CRYPTO, GET

KEY = "Software\\Acme"
START = ResetParams(
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),)),
    registry={"N1": {KEY: {"Mode": 1}}},
    containers={"N1": {"1\\\\Box": "old"}},
)
WANTED = ObserveParams(
    states=("R",),
    owners=("G",),
    checkpoints=("R",),
    registry={"N1": {KEY: ("Mode", "Gone"), "Software\\Other": ("x",)}, "N2": {KEY: ()}},
    containers={"N1": ("1\\\\Box", "1\\\\Other")},
)
SEEN = [
    "Online",
    "N1",
    "2",
    "absent",
    "no key",
    "unseen",
    "old",
    "absent",
    '["Software\\\\Acme"]',
]


def console(answers: list[str], session: Path | None = None) -> tuple[ConsoleSystem, StringIO]:
    """Return a console that receives these answers, and its output."""
    questions = StringIO()
    given = StringIO("".join(f"{answer}\n" for answer in answers))
    return ConsoleSystem(Dialogue(given, questions, session)), questions


@pytest.mark.parametrize(
    ("event", "line"),
    [
        (RegCreateKeyEx("N1", KEY, "32"), r"on 'N1': reg add 'HKLM\Software\Acme' /reg:32 /f"),
        (
            RegSetValueEx("N1", KEY, "Mode", "it's"),
            r"on 'N1': reg add 'HKLM\Software\Acme' /v 'Mode' /t REG_SZ /d 'it''s' /f",
        ),
        (
            RegSetValueEx("N1", KEY, "", 7),
            r"on 'N1': reg add 'HKLM\Software\Acme' /ve /t REG_DWORD /d 7 /f",
        ),
        (
            RegSetValueEx("N1", KEY, "Mode", ""),
            r"on 'N1': reg add 'HKLM\Software\Acme' /v 'Mode' /t REG_SZ /f",
        ),
        (
            RegSetValueEx("N1", KEY, "Mode", '"'),
            (
                "on 'N1': import a .reg file that gives "
                r"'HKLM\Software\Acme' 'Mode'=hex(1):22,00,00,00"
            ),
        ),
        (
            RegSetValueEx("N1", KEY, "B", RawValue("REG_BINARY", "00ff")),
            r"on 'N1': reg add 'HKLM\Software\Acme' /v 'B' /t REG_BINARY /d '00ff' /f",
        ),
        (
            RegSetValueEx("N1", KEY, "Q", RawValue("REG_QWORD", "00ff")),
            r"on 'N1': import a .reg file that gives 'HKLM\Software\Acme' 'Q'=hex(b):00,ff",
        ),
        (
            RegDeleteValue("N1", KEY, "Mode"),
            r"on 'N1': reg delete 'HKLM\Software\Acme' /v 'Mode' /f",
        ),
        (
            RegOpenKeyEx("N1", KEY),
            (
                "on 'N1', in a window that stays open: $handle = [Microsoft.Win32.RegistryKey]::"
                r"OpenBaseKey('LocalMachine', 'Default').OpenSubKey('Software\Acme', $true)"
            ),
        ),
        (
            RegSetKeySecurity("N1", KEY, writable=False),
            r"on 'N1': forbid SYSTEM to write the key 'HKLM\Software\Acme' (Set-Acl)",
        ),
        (
            CryptSetProvParam("N1", "1\\\\Box", writable=True),
            (
                r"on 'N1': allow SYSTEM to write the file of the container '1\\Box' in "
                r"%ProgramData%\Microsoft\Crypto\RSA\MachineKeys (icacls)"
            ),
        ),
        (
            ClusterResourceControl("R", ADD, KEY),
            r"Add-ClusterCheckpoint -ResourceName 'R' -RegistryCheckpoint 'Software\Acme'",
        ),
        (
            ClusterResourceControl("R", ADD_CRYPTO, "1\\P\\Box"),
            (
                "Add-ClusterCheckpoint -ResourceName 'R' -CryptoCheckpointName 'P' "
                "-CryptoCheckpointType 1 -CryptoCheckpointKey 'Box'"
            ),
        ),
        (
            ClusterResourceControl("R", GET, output_size=4096),
            "Get-ClusterCheckpoint -ResourceName 'R' -RegistryCheckpoint",
        ),
        (
            ClusterResourceControl("R", GET, output_size=3),
            (
                "send the control code 'CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS' to 'R' from "
                'your own program: {"call":"ClusterResourceControl","resource":"R",'
                '"code":"CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS","output_size":3}'
            ),
        ),
        (MoveClusterGroup("G", "N2"), "Move-ClusterGroup -Name 'G' -Node 'N2'"),
        (MoveClusterGroup("G"), "Move-ClusterGroup -Name 'G'"),
        (
            OnlineClusterResource("{resource}\x1b[2J\u2019"),
            (
                "Get-ClusterResource | Where-Object Name -eq "
                "('{resource}' + [char]27 + '[2J\u2019\u2019') | Start-ClusterResource"
            ),
        ),
        (OnlineClusterResource("it's"), "Start-ClusterResource -Name 'it''s'"),
        (FailClusterResource("R"), "Test-ClusterResourceFailure -Name 'R'"),
        (
            OnlineClusterResource("a`b"),
            "Get-ClusterResource | Where-Object Name -eq 'a`b' | Start-ClusterResource",
        ),
        (
            ClusterResourceControl("R", DELETE, f"{KEY} [1]"),
            (
                "Get-ClusterCheckpoint -ResourceName 'R' -RegistryCheckpoint | "
                r"Where-Object Name -eq 'Software\Acme [1]' | Remove-ClusterCheckpoint -Force"
            ),
        ),
        (
            ClusterResourceControl("R", DELETE_CRYPTO, "1\\P\\Box"),
            (
                "$alike = @(Get-ClusterCheckpoint -ResourceName 'R' -CryptoCheckpoint | "
                "Where-Object Name -eq 'P'); "
                "if ($alike.Count -eq 1 -and $alike[0].Key -eq 'Box') { Get-ClusterCheckpoint "
                "-ResourceName 'R' -CryptoCheckpoint | Where-Object Name -eq 'P' | "
                "Remove-ClusterCheckpoint -Force } else { 'Send the "
                "control code from your own program: the cmdlet could remove other checkpoints.' }"
            ),
        ),
        (
            ClusterResourceControl("R", ADD_CRYPTO, "1\\\\Box"),
            (
                "Add-ClusterCheckpoint -ResourceName 'R' -CryptoCheckpointType 1 "
                "-CryptoCheckpointKey 'Box'"
            ),
        ),
    ],
)
def test_each_call_is_printed_as_one_quoted_command(event: AnyEvent, line: str) -> None:
    """Each call is one line that can be typed; names are quoted, and nothing is hidden in them."""
    assert command_line(event) == line


def test_every_manual_call_has_a_command_line() -> None:
    """Only internal steps of the Cluster service, and the lines that only traces have, do not."""
    events = {event.__name__ for event in get_args(AnyEvent)}
    others = {event.__name__ for event in get_args(InternalEvent | TraceOnly)}

    assert set(MANUAL_CALLS) == events - others


def test_answers_become_an_observation() -> None:
    """Values that the user did not observe are omitted."""
    system, questions = console(["0", *SEEN])
    system.reset(START)

    assert system.call(OnlineClusterResource("R")) == Answer(0)
    assert system.observe(WANTED) == Observation(
        states={"R": "Online"},
        owners={"G": "N1"},
        checkpoints={"R": (KEY,)},
        registry={"N1": {KEY: {"Mode": 2, "Gone": None}, "Software\\Other": None}, "N2": {}},
        containers={"N1": {"1\\\\Box": "old", "1\\\\Other": None}},
    )
    assert questions.getvalue().splitlines()[:5] == [
        "Set up:",
        "  a cluster with the nodes N1, N2, all of them up",
        "  the group G, owned by N1",
        (
            "  the resource R in G, offline; depends on: nothing; possible owners: every node; "
            "checkpoints: none"
        ),
        r"  on N1 the key HKLM\Software\Acme: Mode = 1",
    ]


@pytest.mark.parametrize(
    ("answers", "returned", "complaint"),
    [
        (["ok", "0"], 0, 'invalid answer "ok"; expected a 32-bit number, none, or one of '),
        (["", "none"], None, "or none\n> > "),
        (["4294967296", "0x80090016"], 0x80090016, 'invalid answer "4294967296"; expected '),
        (["x" * 70000, "NTE_BAD_KEY"], "NTE_BAD_KEY", "; expected "),
    ],
)
def test_invalid_answer_repeats_the_question(
    answers: list[str], returned: int | str | None, complaint: str
) -> None:
    """The console prints the invalid answer and the allowed ones."""
    system, questions = console(answers)

    assert system.call(OnlineClusterResource("R")).returned == returned
    assert complaint in questions.getvalue()


@pytest.mark.parametrize(
    ("answers", "detail"),
    [
        ([], "end of input"),
        (["?"] * 2 * MAX_ATTEMPTS, "no valid answer after 100 attempts"),
    ],
)
def test_no_valid_answer_is_a_fault_with_advice(answers: list[str], detail: str) -> None:
    """The advice explains how to continue."""
    system, _ = console(answers)
    with pytest.raises(SystemFault) as caught:
        system.call(OnlineClusterResource("R"))

    assert (caught.value.fault.kind, caught.value.fault.detail) == (FaultKind.REFUSES, detail)
    assert (
        caught.value.fault.advice
        == "start again and answer in the form that each question asks for"
    )


@pytest.mark.parametrize("stops", [KeyboardInterrupt, None])
def test_interrupt_or_end_of_input_explains_how_to_resume(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stops: type[BaseException] | None
) -> None:
    """No answer is lost, and no further question is asked."""
    session = tmp_path / "my session.jsonl"
    answers, questions = StringIO("0\n"), StringIO()
    system = ConsoleSystem(Dialogue(answers, questions, session))
    system.call(OnlineClusterResource("R"))
    if stops is not None:
        monkeypatch.setattr(answers, "readline", Mock(side_effect=stops))
    with pytest.raises(SystemFault) as caught:
        system.call(OnlineClusterResource("S"))
    monkeypatch.undo()
    monkeypatch.setattr(answers, "readline", Mock(return_value="0\n"))
    told = questions.getvalue()
    with pytest.raises(SystemFault, match="end of input"):
        system.call(OnlineClusterResource("T"))
    way_on = f'run the same command with --console "{session}"'

    assert caught.value.fault.advice == way_on
    assert told.endswith(f"> \nStopped: end of input. To continue, {way_on}\n")
    assert questions.getvalue() == told
    assert len(session.read_text(encoding="utf-8").splitlines()) == 1


PRINTED = r"""
HKEY_LOCAL_MACHINE\SOFTWARE\Acme
    Mode    REG_DWORD    0x2
    Path    REG_EXPAND_SZ    %X%

HKEY_LOCAL_MACHINE\SOFTWARE\Acme\Sub
    (Default)    REG_SZ    two  words

"""
NOT_FOUND = "ERROR: The system was unable to find the specified registry key or value."
LOOK = ObserveParams(
    registry={"N1": {KEY: ("Mode", "Gone"), f"{KEY}\\Sub": ("", "x"), "Software\\Other": ()}}
)


def test_reg_query_output_is_accepted() -> None:
    """One listing covers all its keys and values; the error output means a missing key."""
    system, questions = console([*PRINTED.splitlines(), "", "absent", NOT_FOUND])
    seen = system.observe(LOOK)

    assert seen.registry["N1"] == {
        KEY: {"Mode": 2, "Gone": None},
        f"{KEY}\\Sub": {"": "two  words", "x": None},
        "Software\\Other": None,
    }
    assert questions.getvalue().count("reg query") == 3


@pytest.mark.parametrize(
    ("answer", "value"),
    [
        ("Mode    REG_DWORD    0xff", 255),
        ("mode\tREG_SZ\ttext", "text"),
        ("Mode    REG_SZ", ""),
        ("Mode    REG_QWORD    0x1", RawValue("REG_QWORD", "0100000000000000")),
        ("Mode    REG_BINARY    00FF", RawValue("REG_BINARY", "00FF")),
        ("Mode    REG_NONE    ", RawValue("REG_NONE", "")),
        ("Mode    REG_EXPAND_SZ    %", RawValue("REG_EXPAND_SZ", "25000000")),
        (r"Mode    REG_MULTI_SZ    a\0b", RawValue("REG_MULTI_SZ", "61000000620000000000")),
        (NOT_FOUND, None),
    ],
)
def test_single_reg_query_line_is_accepted(answer: str, value: object) -> None:
    """The line of one value is enough, whatever its type."""
    system, _ = console(["1", answer])
    seen = system.observe(ObserveParams(registry={"N1": {KEY: ("First", "Mode")}}))

    assert seen.registry["N1"][KEY] == {"First": 1, "Mode": value}


@pytest.mark.parametrize(
    ("answer", "allowed"),
    [
        ("Other    REG_DWORD    0x1", "the line for the value Mode, or its data"),
        ("HKEY_LOCAL_MACHINE\\Other\n\n", r"the output of reg query for HKLM\Software\Acme"),
        (
            "Mode    REG_DWORD    two",
            'data that matches the value\'s type, not "    Mode    REG_DWORD    two"',
        ),
        ("Mode    REG_LINK    x", "data that matches the value's type, not \"    Mode    REG_LINK"),
        (
            f"HKEY_LOCAL_MACHINE\\{KEY}\nC:\\>\n\n",
            r'reg query output, not "C:\>"',
        ),
    ],
)
def test_wrong_or_incomplete_listing_is_rejected(answer: str, allowed: str) -> None:
    """The question is repeated."""
    system, questions = console([answer, "absent"])
    seen = system.observe(ObserveParams(registry={"N1": {KEY: ("Mode",)}}))

    assert seen.registry["N1"][KEY] == {"Mode": None}
    assert f"; expected {allowed}" in questions.getvalue()


def test_localized_default_value_needs_an_extra_question() -> None:
    """On a localized Windows, a listing does not show which value is the default."""
    listing = [f"HKEY_LOCAL_MACHINE\\{KEY}", "    (Standard)    REG_SZ    x", "", ""]
    system, questions = console([*listing, '"x"'])
    seen = system.observe(ObserveParams(registry={"N1": {KEY: ("",)}}))

    assert seen.registry["N1"][KEY] == {"": "x"}
    assert "expected the line for the value (Default), or its data" in questions.getvalue()


def test_undo_within_an_observation_repeats_the_question(tmp_path: Path) -> None:
    """The session file keeps only the final answer."""
    session = tmp_path / "session.jsonl"
    system, questions = console(["back", "Failed", "back", "Online", "N1"], session)
    system.reset(START)
    seen = system.observe(ObserveParams(states=("R",), owners=("G",)))

    assert (seen.states, seen.owners) == ({"R": "Online"}, {"G": "N1"})
    assert questions.getvalue().count("> there is no answer to undo\n") == 1
    assert '"Failed"' not in session.read_text(encoding="utf-8")


def test_undo_of_a_used_answer_replays_the_session(tmp_path: Path) -> None:
    """Earlier answers are replayed without questions, up to the undone one."""
    session = tmp_path / "session.jsonl"
    system, questions = console(["0", "5", "back", "0", "Online"], session)
    statuses: list[Answer] = []

    def work() -> Observation:
        system.reset(START)
        statuses.extend(map(system.call, (OnlineClusterResource("R"), OnlineClusterResource("R"))))
        return system.observe(ObserveParams(states=("R",)))

    seen = system.run_with_undo(work)

    assert seen.states == {"R": "Online"}
    assert statuses == [Answer(0), Answer(5), Answer(0), Answer(0)]
    assert questions.getvalue().count("Step 1. ") == 1
    assert len(session.read_text(encoding="utf-8").splitlines()) == 3


def test_undo_without_replay_explains_how_to_resume(tmp_path: Path) -> None:
    """The undone answer is removed from the session file for the next run."""
    session = tmp_path / "session.jsonl"
    system, _ = console(["5", "back"], session)
    system.call(OnlineClusterResource("R"))
    with pytest.raises(UnusableInput) as caught:
        system.observe(ObserveParams(states=("R",)))

    assert caught.value.advice == "run the same command again to continue from that question"
    assert session.read_text(encoding="utf-8") == ""


def test_internal_steps_are_rejected() -> None:
    """A user cannot run the resource DLL by hand."""
    system, _ = console([])
    with pytest.raises(SystemFault, match="cannot be called"):
        system.call(DllOnline("R"))


def test_a_session_is_resumed(tmp_path: Path) -> None:
    """Saved answers are not requested again, and the final observation is the same."""
    session = tmp_path / "session.jsonl"
    whole, _ = console(["0", *SEEN])
    whole.reset(START)
    whole.call(OnlineClusterResource("R"))
    first, _ = console(["0", *SEEN[:4]], session)
    first.reset(START)
    first.call(OnlineClusterResource("R"))
    with pytest.raises(SystemFault):
        first.observe(WANTED)
    again, questions = console(SEEN[4:], session)
    again.reset(START)
    again.call(OnlineClusterResource("R"))

    assert questions.getvalue() == ""
    assert again.observe(WANTED) == whole.observe(WANTED)
    assert len(session.read_text(encoding="utf-8").splitlines()) == len(["0", *SEEN])


def test_a_session_of_another_program_is_refused(tmp_path: Path) -> None:
    """An answer to a different question is not used, and the message gives the next step."""
    session = tmp_path / "session.jsonl"
    first, _ = console(["0"], session)
    first.call(OnlineClusterResource("R"))
    second, _ = console([], session)
    with pytest.raises(UnusableInput) as caught:
        second.call(OnlineClusterResource("S"))

    assert caught.value.came.startswith(
        'a saved answer that does not fit this run: "0" to "Step 1. OnlineClusterResource'
    )
    assert_facts(caught.value.advice, "options", "started with", "new session file")


@pytest.mark.parametrize(
    "content", [b"{", b"\xff", b"[]", b'{"question": 1}', json.dumps({"answer": "0"}).encode()]
)
def test_a_broken_session_is_refused(tmp_path: Path, content: bytes) -> None:
    """The error has the number of the invalid line in the session file."""
    session = tmp_path / "session.jsonl"
    session.write_bytes(b'{"question": "a", "answer": "b"}\n' + content + b"\n")
    with pytest.raises(UnusableInput) as caught:
        console([], session)

    assert caught.value.line == 2
    assert caught.value.advice == "delete this line and all later lines, then resume"


def test_invalid_session_path_is_rejected(tmp_path: Path) -> None:
    """The path is a folder, or its parent folder does not exist."""
    system, _ = console(["0"], tmp_path / "nowhere" / "session.jsonl")
    with pytest.raises(UnusableInput, match="choose another session file"):
        console([], tmp_path)
    with pytest.raises(UnusableInput, match="choose another --console"):
        system.call(OnlineClusterResource("R"))


@pytest.mark.parametrize(
    ("answers", "tree"), [(["999", "unseen"], {KEY: {"a": 999}}), (["unseen"], {})]
)
def test_unseen_keeps_the_values_that_were_entered_before_it(answers, tree):
    replies = iter(answers)
    wanted = ObserveParams(registry={"N1": {KEY: ("a", "b", "c")}})

    assert ask_observation(lambda *_: next(replies), wanted, ("N1",)).registry == {"N1": tree}


def test_a_new_resource_gets_the_parameters_that_it_needs_to_start() -> None:
    line = command_line(CreateClusterResource("R", "G"))

    assert_facts(line, "Set-ClusterParameter", "CommandLine = ", "CurrentDirectory = ")


def test_an_answer_to_the_instruction_without_parameters_still_resumes(tmp_path: Path) -> None:
    question = (
        "Step 1. CreateClusterResource: Add-ClusterResource -Name 'R' -Group 'G' -ResourceType "
        "'Generic Application' -- Wait until nothing is pending, then enter the status: 0 for "
        "success, an error number, a name such as ERROR_ALREADY_EXISTS, or none"
    )
    session = tmp_path / "session.jsonl"
    session.write_text(json.dumps({"question": question, "answer": "5"}), encoding="utf-8")
    system = ConsoleSystem(Dialogue(StringIO(), StringIO(), session))

    assert system.call(CreateClusterResource("R", "G")) == Answer(5)
