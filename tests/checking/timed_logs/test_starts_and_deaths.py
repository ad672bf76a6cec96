"""Logs of starts and deaths get their verdict, and a report that names the cause."""

import pytest

import clusckpt
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, guard_examples, tiny_log
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/starts-and-deaths"
BOX = "1\\Provider\\Box"


@pytest.mark.long(keep=["*-True", "pass-*", "error-*", "0*"])
@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("path", matching(DATA, "*/*.jsonl"), ids=lambda path: path.stem)
def test_verdict(path, strict):
    (report,) = check_by_the_rules(path, strict=strict, other_readings=False).traces

    assert report.errors == ()
    if path.stem.endswith(".ok"):
        assert (report.verdict, report.assumptions) == ("conforms", ())
    else:
        assert report.verdict == "violates" or (report.assumptions and not strict)


def text_of(trace):
    source = matching(DATA, f"*/{trace}-*.bad.jsonl")[0] if isinstance(trace, str) else trace
    return " ".join(str(check_by_the_rules(source, strict=True)).split())


@pytest.mark.long(keep=["unknown-lines8", "join-lines28", "started-lines10", "dependents-lines4"])
@pytest.mark.parametrize(("guard", "lines"), guard_examples().items())
def test_example_of_a_guard_violates(guard, lines):
    assert text_of(tiny_log(*lines)).startswith("violates CKPT-"), guard


@pytest.mark.long(keep=["error-1"])
@pytest.mark.parametrize("case", ["error-1", "28", "29", "37", "q14"])
def test_strict_report_does_not_advise_strict(case):
    assert "use --strict" not in text_of(case)


def test_join_of_a_running_node_names_the_missing_crash():
    assert "log its NodeCrash first" in text_of(tiny_log("1 Started A N1", "2 NodeJoin N2"))


def test_two_nodes_at_once_are_named_in_whole_words():
    text = text_of(tiny_log("1 Started A N1", "2 Started A N2", "3 set N1 5"))

    assert_facts(text, "line 4", "A", "N1", "N2", "line 3", "two nodes")


def test_stop_after_its_request_has_succeeded_is_the_line_at_fault():
    text = text_of(tiny_log("1 Started A N1", "2 offline A 0", "3 Stopped A N1"))

    assert text.startswith("violates CKPT-OFFLINE-STATES <trace 1>:4 ")
    assert "Stopped after the request at line 3 had succeeded" in text


@pytest.mark.long(keep=["*-cmrp", "1-*"])
@pytest.mark.parametrize("reading", ["mscs-page", "kb174070", "ms-cmrp", "windows-observed"])
@pytest.mark.parametrize(("seen", "status"), [(1, 0), (5, 0), (2, 1)])
def test_a_write_after_stopped_is_kept_or_lost_under_every_reading(reading, seen, status):
    log = tiny_log("1 Started A N1", "2 Stopped A N1", "3 set N1 5", f"9 Started A N2 {seen}")

    assert check_by_the_rules(log, reading=reading, strict=True).status == status


@pytest.mark.parametrize("reading", ["mscs-page", "kb174070", "ms-cmrp", "windows-observed"])
@pytest.mark.parametrize(("begin", "status"), [(1, 0), (3, 1)])
def test_a_write_survives_only_during_a_start_under_every_reading(reading, begin, status):
    start = {"at": begin, "done": 4, "call": "Started", "resource": "A", "node": "N1"}
    log = tiny_log("2 set N1 5", start, "5 read N1 5")

    assert check_by_the_rules(log, reading=reading, strict=True).status == status


def with_sharer(root, *lines, **more):
    """Return a log in which B, on N1, checkpoints a key."""
    own = {"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}], **more}
    sharer = {"name": "B", "group": "H", "registry_checkpoints": [{"key": root}]}
    keys = {KEY: {"X": 1}, root: {"X": 1}}
    header = {"registry": {"N1": keys, "N2": keys}, "containers": {"N1": {BOX: "old"}}}
    return tiny_log("0 Started B N1", *lines, cluster={"resources": [own, sharer]}, **header)


@pytest.mark.parametrize(("root", "verdict"), [(KEY, "conforms"), (f"{KEY}\\Sub", "violates")])
def test_only_an_instance_that_covers_a_key_can_write_it_after_a_failover(root, verdict):
    log = with_sharer(root, "1 Started A N1", "2 Started A N2", "3 set N1 5")

    assert text_of(log).startswith(verdict)


@pytest.mark.parametrize(("label", "verdict"), [("old", "conforms"), ("new", "violates")])
def test_a_shared_registry_key_excuses_no_offline_change_of_a_container(label, verdict):
    change = {"at": 5, "call": "CryptGenKey", "node": "N1", "container": BOX, "keys": "new"}
    start = {"at": 9, "call": "Started", "resource": "A", "node": "N1"}
    start["observed"] = {"containers": {"N1": {BOX: label}}}

    assert text_of(with_sharer(KEY, change, start, crypto_checkpoints=[BOX])).startswith(verdict)


def test_advice_names_the_copy_of_the_resource_that_starts():
    assert 'record the stored copy of Software\\Acme of A ("stored")' in text_of("28")


@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        (["1 Started A N1", "2 set N1 5", "100 Stopped A N1", "101 Started A N2 5"], "conforms"),
        (["1 Started A N1", "2 set N1 5", "100 Stopped A N1", "101 Started A N2 1"], "violates"),
        # Nothing is restored, so a change on the passive node stays.
        (["1 Started A N1", "9 Stopped A N1", "300 set N2 7", "900 Started A N2 7"], "conforms"),
        (["1 Started A N1", "9 Stopped A N1", "300 set N2 7", "900 Started A N2 1"], "violates"),
        # The next change replaces it.
        (
            ["1 set N2 7", "2 Started A N1", "3 set N1 5", "99 Stopped A N1", "100 Started A N2 7"],
            "violates",
        ),
    ],
)
def test_live_replication_is_decided(lines, verdict):
    (report,) = check_by_the_rules(tiny_log(*lines), reading="live-pair", strict=True).traces

    assert report.verdict == verdict


def test_a_request_that_only_the_guards_rule_out_names_its_status():
    text = text_of(tiny_log("1 Started A N1", "2 move G N2", "3 move G N1", "4 Stopped A N1"))

    assert_facts(text, "CKPT-MOVE-GROUP", "status")
    assert text.startswith("violates CKPT-MOVE-GROUP <trace 1>:4 ")


@pytest.mark.parametrize(("value", "status"), [(5, 0), (1, 1)])
def test_the_default_verdict_on_an_orderly_failover(value, status):
    log = tiny_log("1 Started A N1 1", "2 set N1 5", "3 Stopped A N1", f"9 Started A N2 {value}")

    assert clusckpt.check(log).status == status
