"""A mention of a checkpoint that no reader understood is reported, and may block the verdict."""

import json

import pytest

from clusckpt.importers.backstop import MAX_REPORTED
from clusckpt.importers.detection import read_facts
from tests.support.importers.reviews import DESIGN, EVIDENCE, HEALTHY, review, saved
from tests.support.samples import TEST_DATA

COLLECTED = TEST_DATA / "cluster-output/exports/powershell/script/design.json"
STAMP = "00000844.00001278::2017/10/23-21:01:11.623"
HOSTS = {
    "after a transcript": f"{HEALTHY}PS C:\\> hostname\nNODE1\n\n{{}}\n",
    "before a transcript": f"{{}}\n\n{HEALTHY}",
    "command": f"{HEALTHY}PS C:\\> {{}}\n",
    "log entry": f"{STAMP} INFO  [RCM] {{}}\n",
    "continued log entry": f"{STAMP} INFO  [RCM] Online.\n{{}}\n",
    "log section": "[=== Resources ===]\n{}\n",
    "another event": "Event ID: 1069\nSource: ClusSvc\nDescription: {}\n",
    "event as CSV": "Id,Message\n1069,{}\n",
    "event as XML": "<Event><EventID>1069</EventID><Message>{}</Message></Event>",
    "batch file": "cluster res A /addcheck:Software\\A\n{}\n",
    "reg query": "HKEY_LOCAL_MACHINE\\Cluster\\Quorum\n    B    REG_SZ    c\n\n{}\n",
}
BLOCKING = [
    "We added a checkpoint to Stock Service yesterday",
    "checkpoint of Stock Service is Software\\Acme\\App",
    "$resource.AddRegistryCheckpoint($key)",
    "Invoke-CimMethod -MethodName RemoveRegistryCheckpoint",
    "# Add-ClusterCheckpoint -ResourceName A -RegistryCheckpoint Software\\B",
]


def review_beside_complete_lists(folder, text):
    """Review a text together with a file that alone gives a clean verdict."""
    return review(saved(folder, HEALTHY, name="complete.txt"), saved(folder, text))


def filled(host, line):
    """Put a line into a host text."""
    return HOSTS[host].replace("{}", line)


@pytest.mark.long(keep=["*-event as XML", "$resource.*", "*-event as CSV", "*-log entry"])
@pytest.mark.parametrize("host", HOSTS)
@pytest.mark.parametrize("line", BLOCKING)
def test_possible_checkpoint_edit_blocks_clean_verdict(tmp_path, host, line):
    """It is reported, and not even a complete file gives a clean verdict."""
    text = filled(host, line).replace("PS C:\\> #", "#")

    status, _, unreadable = review_beside_complete_lists(tmp_path, text)

    assert status == 3
    assert any(line in part["text"] for part in unreadable)


@pytest.mark.parametrize("host", HOSTS)
@pytest.mark.parametrize("line", ["The checkpoint did not help", "VM checkpoint created"])
def test_harmless_mention_is_reported_without_blocking(tmp_path, host, line):
    status, _, unreadable = review_beside_complete_lists(tmp_path, filled(host, line))

    assert status == 0
    assert [line in part["text"] for part in unreadable] == [True]


@pytest.mark.parametrize(
    "text",
    [
        "Resource : A\nName     : Software\\A\nState    : x\n{}\n",
        HEALTHY.replace("NODE2 Up    Node\n", "NODE2 Up    Node\n{}\n"),
        HEALTHY.removesuffix("\n") + "{}\n",
    ],
)
def test_mention_directly_below_an_object_is_reported(tmp_path, text):
    """Prose is not lost as the rest of a value or as a damaged row."""
    status, _, unreadable = review_beside_complete_lists(tmp_path, text.replace("{}", BLOCKING[0]))

    assert status == 3
    assert BLOCKING[0] in [part["text"] for part in unreadable]


def test_unrecognized_file_with_a_mention_never_passes(tmp_path):
    status, _, unreadable = review(DESIGN, saved(tmp_path, "Hello,\nour checkpoint is odd.\n"))

    assert (status, [part["line"] for part in unreadable]) == (3, [2])


@pytest.mark.parametrize(
    "text",
    [
        HEALTHY,
        HEALTHY.replace("Stock Service", "Checkpoint FW"),
        HEALTHY.replace("PS C:\\>", "PS C:\\checkpoints>"),
        HEALTHY.replace("Resource      Name", "Registry checkpoints\n\nResource      Name"),
        f"Transcript started, output file is C:\\add-checkpoints.txt\n{HEALTHY}",
        f"# Add a checkpoint on Software\\B later\n{DESIGN.read_text()}",
        "Adding the checkpoint\n\ncluster res A /addcheck:Software\\A\n",
        COLLECTED.read_text(encoding="utf-8"),
        f"[=== System ===]\n[System] {STAMP} INFO  The role is online.\n",
    ],
)
def test_valid_input_has_no_unparsed_mentions(tmp_path, text):
    """Names, titles, comments of a design and the collector's output are understood."""
    assert read_facts(saved(tmp_path, text)).unread == ()


def test_unknown_checkpoint_property_is_not_dropped(tmp_path):
    resource = {"Name": "App Service", "OwnerGroup": "App", "Checkpoints": ["Software\\B"]}

    status, _, unreadable = review(DESIGN, saved(tmp_path, json.dumps([resource])))

    assert (status, len(unreadable)) == (3, 1)


@pytest.mark.parametrize(
    ("data", "status"),
    [
        ('\\Resources\\1{}\\Checkpoints]\n"1"="Software\\\\A"', 3),
        ('\\Resources\\1{}]\n"RegistryCheckpoints"="Software\\\\A"', 3),
        ('\\Resources\\1{}\\Parameters]\n"CheckpointType"=dword:00000001', 0),
        ("\\Checkpoints]", 0),
    ],
)
def test_only_checkpoint_like_database_data_blocks_verdict(tmp_path, data, status):
    blocks = (EVIDENCE / "27-checkpoints-key.reg").read_text().split("\n\n")
    text = "\n\n".join(block for block in blocks if "Checkpoints" not in block)
    text += f"\n[HKEY_LOCAL_MACHINE\\Cluster{data.format('1111111-1111-1111-1111-111111111111')}\n"

    assert review(saved(tmp_path, text))[0] == status


def test_many_mentions_are_counted(tmp_path):
    """Harmless mentions do not crowd out a blocking one."""
    text = filled("log entry", "checkpoint") * 1000 + filled("log entry", BLOCKING[0])

    blocking, *others = read_facts(saved(tmp_path, text)).unread

    assert (blocking.line, blocking.decides, len(others)) == (1001, True, MAX_REPORTED)
    assert others[-1].reason.endswith("and 990 more similar lines")
