"""A printed command keeps the files and facts of its run, and pasted output allows a move back."""

import pytest

from tests.support.explain.confirmed_keys import changes
from tests.support.explain.printed_plans import follow_ups, printed
from tests.support.samples import TEST_DATA

FILES = TEST_DATA / "cluster-output/pasted-text"
PASTED = FILES / "after-failover.txt"
FAILOVER = ("--changed-on", "SRV01", "--on-owner", "yes", "--online", "yes", "--then", "failover")
HOST = ("--setting", "Host", "--key", r"HKLM\SOFTWARE\PaperTrail\Mail", "--should-be", "mx2")
SERVICE = ("--service", "PaperTrail Server")


def follow_up(answer, **answers):
    """Return the printed options. Each placeholder gets its answer, or else "unknown"."""
    (words,) = follow_ups(answer)
    return [
        answers.get(before[2:].replace("-", "_"), "unknown") if word.startswith("<") else word
        for before, word in zip(["", *words], words, strict=False)
    ]


@pytest.mark.parametrize(
    ("service", "owners", "moves"),
    [
        ((), "", True),
        (SERVICE, "", True),
        (SERVICE, "{SRV01, SRV02}", True),
        (SERVICE, "{SRV02}", False),
    ],
)
def test_a_role_moves_back_unless_a_list_excludes_its_last_node(service, owners, moves, tmp_path):
    text = PASTED.read_text().rstrip()
    if owners:
        text += (
            " Get-ClusterResource 'PaperTrail Server' | Get-ClusterOwnerNode\n\n"
            "ClusterObject     OwnerNodes\n-------------     ----------\n"
            f"PaperTrail Server {owners}\n\nPS C:\\>"
        )
    (tmp_path / "output.txt").write_text(f"{text} \n")
    answer = printed(*HOST, *service, *FAILOVER, "--file", tmp_path / "output.txt")

    assert answer["causes"] == ["not listed"]
    assert any(c.startswith("Move-") and c.endswith("'SRV01'") for c in changes(answer)) is moves


def test_the_printed_command_confirms_no_cause_that_the_file_contradicts():
    key = ("--setting", "Timeout", "--key", r"HKLM\SOFTWARE\PaperTrail")
    first = printed(*key, *FAILOVER, "--file", PASTED)
    second = printed(*follow_up(first, starts="yes", alternates="no"))

    assert (first["verdict"], second["verdict"], changes(second)) == ("open", "open", [])


def test_the_printed_command_keeps_the_file_and_an_empty_value():
    first = printed(
        *("It is gone after the failover", "--file", FILES / "availability-group.yaml"),
        *("--service", "Agent", "--key", r"HKLM\Software\Acme\Net", "--setting", "Proxy"),
        *("--should-be", ""),
    )
    words = follow_up(first, online="yes", on_owner="yes", starts="yes", restore_failed="yes")
    second = printed(*words)

    assert "--should-be=" in words
    assert "Leave the service where it is" in str(second["now"])
    assert not any(command.startswith(("Move-", "Set-")) for command in changes(second))


@pytest.mark.parametrize(
    ("description", "key"),
    [
        ("Group policy resets it after gpupdate.", ""),
        ("I changed it while the service was stopped, and it reverted at the start.", ""),
        ("Please help.", ""),
    ],
)
def test_each_kind_of_printed_command_keeps_the_options(description, key):
    given = {"--file": str(PASTED), "--now": "SRV02=it's", "--setting": "Host", "--crashed": "no"}
    options = (word for pair in given.items() for word in pair)
    (words,) = follow_ups(printed(description, "--key", key, *options))

    assert given.items() <= dict(zip(words[::2], words[1::2], strict=True)).items()


def test_the_data_sources_of_a_node_get_no_checkpoint():
    key = ("--setting", "DSN", "--key", r"HKLM\SOFTWARE\ODBC\ODBC.INI")
    answer = printed(*key, *FAILOVER, "--on-list", "no")

    assert not any(command.startswith(("Add-", "Move-")) for command in changes(answer))
    assert "on each node" in str(answer["now"])


def test_the_condition_for_a_key_under_services_is_stated():
    key = r"HKLM\SYSTEM\CurrentControlSet\Services\PTServer\Parameters"
    answer = printed("--setting", "Port", "--key", key, *SERVICE, *FAILOVER, "--file", PASTED)

    assert "cluster resource has that same name" in str(answer["now"])


def test_a_failed_replay_shows_a_placeholder_for_a_key_that_was_not_given():
    answer = printed("--on-owner", "no", "--then", "nothing")

    assert "wrong data in <KEY OF THE SETTING>." in answer["now"][-1]["text"]
