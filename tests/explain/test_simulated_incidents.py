"""The diagnosis and the repair are right for incidents that an independent simulator plays."""

import pytest

from tests.support.explain.campaign import check, draw, result
from tests.support.explain.confirmed_keys import changes
from tests.support.explain.simulator import SEQUELS, Incident
from tests.support.explain.true_facts import NO_OWNERS, true_facts

NAMES = "--setting --key --service --should-be --then --online --on-owner --changed-on --starts"
FAULTS = sorted(SEQUELS.keys() - {"not yet there", "failed save"})


@pytest.mark.long(keep=["3", "0", "13", "4"])
@pytest.mark.parametrize("seed", range(50))
def test_advice_on_random_facts_is_right_or_open(seed):
    assert check(*draw(seed))["now"]


@pytest.mark.long(keep=["*-failback", "not saved yet-*"])
@pytest.mark.parametrize(("cause", "then"), [(c, then) for c in FAULTS for then in SEQUELS[c]])
def test_all_facts_give_the_cause_and_a_repair(cause, then):
    incident = Incident(cause, then, ("N2", "N3", "N1"), "below", "Net")
    answer = check(incident, true_facts(incident))

    assert result(answer) == cause
    assert changes(answer)


@pytest.mark.parametrize("cause", ["not listed", "not put back"])
def test_output_without_owner_lists_allows_the_move_back(cause):
    incident = Incident(cause, "failover", ("N2", "N3", "N1"), "at", "App")
    facts = {name: text for name, text in true_facts(incident).items() if name != "cluster.txt"}

    assert NO_OWNERS in facts
    assert "Move-ClusterGroup -Name 'Role' -Node 'N2'" in changes(check(incident, facts))


@pytest.mark.parametrize(
    ("cause", "then", "position", "given", "expected"),
    [
        ("made anew", "nothing", "at", "--owner-right --recreated", "made anew"),
        ("failed save", "nothing", "at", "--owner-right save.log", "open"),
        ("not yet there", "nothing", "at", "--owner-right other-key.log", "not yet there"),
        ("not put back", "failback", "at", "--restore-failed", "not put back"),
        ("not yet there", "nothing", "at", "N1.reg N2.reg", "not yet there"),
        ("not saved yet", "failover", "at", "--crashed N1.reg N2.reg", "not saved yet"),
        ("changed while stopped", "failover", "above", "", "open"),
    ],
)
def test_one_fact_decides_what_is_safe(cause, then, position, given, expected):
    incident = Incident(cause, then, ("N1", "N2"), position, "App")
    facts = {name: true_facts(incident)[name] for name in f"{NAMES} cluster.txt {given}".split()}
    facts["--changed-on"] = "N1"

    assert result(check(incident, facts)) == expected


def test_the_good_value_may_be_on_a_node_that_the_facts_do_not_mention():
    incident = Incident("changed elsewhere", "nothing", ("N3", "N1", "N2"), "at", "App")
    given = [*NAMES.split(), "--now N2", "--now N3", "--on-list", "--owner-right"]
    given.remove("--changed-on")
    answer = check(incident, {name: true_facts(incident)[name] for name in given})

    assert answer["good"].startswith("Possibly in the registry of the other node")


@pytest.mark.parametrize(("listing", "is_assumed"), [((), True), (("cluster.txt",), False)])
def test_the_answer_says_if_it_assumes_that_it_has_the_values_of_all_nodes(listing, is_assumed):
    incident = Incident("changed while stopped", "failover", ("N1", "N2"), "at", "App")
    given = [*NAMES.split(), "--now N1", "--now N2", *listing]
    answer = check(incident, {name: true_facts(incident)[name] for name in given})

    assert any("are all the nodes" in line for line in answer["assumed"]) == is_assumed


def test_a_stopped_service_in_the_files_rules_out_that_nothing_is_wrong():
    incident = Incident("changed while stopped", "nothing", ("N1", "N2"), "at", "App")
    given = ("--key", "--service", "--then", "--owner-right", "cluster.txt")

    assert result(check(incident, {name: true_facts(incident)[name] for name in given})) == "open"
