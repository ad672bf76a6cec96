"""Give `explain` facts of simulated incidents, and carry out its advice on the simulator.

`python -m tests.support.explain.campaign FIRST COUNT [--all-facts]` tries that range of seeds.
"""

import json
import re
import sys
from copy import deepcopy
from dataclasses import replace
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from tests.support.commands import run
from tests.support.explain.confirmed_keys import changes
from tests.support.explain.printed_plans import follow_ups
from tests.support.explain.simulator import GOOD, INCIDENTS, SERVER
from tests.support.explain.true_facts import DATE, NO_OWNERS, true_facts

LOSSES = [
    incident
    for incident in INCIDENTS
    if incident.position != "above" and incident.cause != "not yet there"
]
"""The incidents in which a value is lost, or will be at the next move."""


def ask(facts, description=("Please help.",)):
    """Return the JSON report on some facts."""
    arguments = ["explain", *description, "--format", "json"]
    with TemporaryDirectory() as folder:
        for name, text in facts.items():
            if name.startswith("--"):
                arguments += (name.split()[0], text)
            else:
                Path(folder, name).write_text(text, encoding="utf-8")
                arguments += ("--file", Path(folder, name))
        done = run(*arguments)
    assert done.stdout, done.stderr
    answer = json.loads(done.stdout)
    assert done.returncode == (3 if answer["verdict"] == "open" else 0), done.stderr
    assert not answer.get("errors"), answer["errors"]
    return answer


def result(answer):
    """Return the established cause, or else the verdict."""
    is_decided = answer["causes"] and answer["verdict"] != "open"
    return answer["causes"][0] if is_decided else answer["verdict"]


class Administrator:
    """Follows the printed steps, and fills each placeholder with the true name."""

    def __init__(self, incident):
        """Begin at the end of an incident."""
        self.incident = incident
        self.cluster = incident.play()
        self.exports = {}
        self._names = {
            r"HKLM\KEY OF THE SETTING": f"HKLM\\{incident.root}",
            r"HKLM:\KEY OF THE SETTING": f"HKLM:\\{incident.port[0]}",
            "KEY OF THE SETTING": incident.port[0],
            "KEY AS IT IS LISTED": incident.root,
            "NAME OF THE VALUE": "Port",
            "RIGHT VALUE": GOOD,
            "RESOURCE": "App",
            "GROUP": "Role",
            "GROUP OF THE OTHER SERVICE": "Other",
            "ORIGINAL OWNER NODE": incident.nodes[0],
            "GOOD FILE": incident.changed_on,
        }
        if incident.cause != "not listed":
            self._names["RESOURCE THAT LISTS THE KEY"] = incident.holder

    def has_good_value(self):
        """Return whether any node, stored copy or export has it."""
        places = (self.cluster.registry, self.cluster.stored, self.exports)
        return any(copy.get(self.incident.port) == GOOD for p in places for copy in p.values())

    def _arguments(self, command):
        for text, label in re.findall("'(.*?)'|<(.*?)>", command):
            assert text or label in self._names, f"nothing can fill <{label}>"
            yield re.sub(r"^HKLM:?\\|\.corp\.example$", "", text or self._names[label])

    def enter(self, command):
        """Run a command on the owner. An unknown command is a failure."""
        cluster = self.cluster
        verb = re.match(r"(?:reg |# )?\S+", command.split("| ")[-1])[0]
        match [verb, *self._arguments(command)]:
            case ["reg export", key]:
                self.exports = {node: cluster.export(node, key) for node in cluster.registry}
            case ["reg import", node]:
                cluster.write(cluster.owner(), self.exports[node])
            case ["Set-ItemProperty", key, name, value]:
                cluster.write(cluster.owner(), {(key, name): value})
            case ["Remove-ClusterCheckpoint", resource, root]:
                cluster.remove(resource, root)
            case ["Add-ClusterCheckpoint", resource, root]:
                cluster.add(resource, root)
            case ["Move-ClusterGroup", group, *target]:
                others = cluster.registry.keys() - {cluster.owners[group]}
                cluster.move(group, min(target or others))
            case ["Start-ClusterResource", resource]:
                cluster.start(resource)
            case ["# Close"]:
                cluster.blocked.clear()
            case _:
                assert verb[0] == "#" or verb in {"Start-Sleep", "Test-Path", "Out-String"}, command


def check_repair(incident, facts, answer):
    """Carry out the steps, and check the cluster after each and at the end."""
    administrator = Administrator(incident)
    cluster = administrator.cluster
    was_online = set(cluster.online)
    for step in answer["now"]:
        for command in step["commands"]:
            had_good_value = administrator.has_good_value()
            administrator.enter(command)
            assert administrator.has_good_value() or not had_good_value, "the last copy is gone"
    assert was_online <= cluster.online, "a resource is left offline"
    exports = "".join(text for name, text in facts.items() if name.endswith(".reg"))
    is_stale = any(cluster.stored.get(name, {}).get(SERVER) == "old" for name in ("App", "Net"))
    if is_stale and '"old"' in exports and '"new"' in exports:
        # Only a former owner is known to be current. Otherwise the user must be asked to choose.
        is_shown = {"--setting", "--key", "--should-be", "--changed-on"} <= {*facts}
        is_shown &= "cluster.txt" in facts or NO_OWNERS in facts
        assert incident.cause == "changed elsewhere" or not is_shown, "a stale value is captured"
        assert "Db\\\\Server" in str(answer["now"]), "a stale value is captured in silence"
    cluster.start("App")
    assert cluster.registry[cluster.owner()][incident.port] == GOOD, "the setting is still wrong"
    for node in incident.nodes:
        moved = deepcopy(cluster)
        moved.move("Role", node)
        assert moved.registry[node][incident.port] == GOOD, "a move loses the setting"


def check_location(incident, text):
    """Check each certain statement about where the good value is."""
    cluster = incident.play()
    good = {node for node, values in cluster.registry.items() if values[incident.port] == GOOD}
    roles = {
        "the original owner node": {incident.nodes[0]},
        "the other node": set(incident.nodes[1:]),
        "the owner": {cluster.owner()},
    }
    for name in re.findall("In the registry of (.*?)[,.]", text):
        assert good & roles.get(name, {name}), f"the good value is not on {name}"
    if "In the cluster's stored copy" in text:
        stored = cluster.stored.get(incident.holder, {})
        assert stored.get(incident.port) == GOOD, "the good value is not stored"
    assert not (good and "overwritten on every node" in text), "the good value is not gone"


def fault(incident, facts, answer):
    """Return what is wrong with a report on an incident, or an empty string."""
    try:
        assert result(answer) in {"open", incident.cause}, f"the cause is not {result(answer)}"
        check_location(incident, answer["good"])
        if changes(answer):
            check_repair(incident, facts, answer)
    except AssertionError as error:
        return str(error)
    return ""


def _simpler_lookalikes(incident, facts):
    candidates = [other for other in INCIDENTS if other.complexity < incident.complexity]
    if incident.position == "above":
        # Any incident in which the user names the right key is simpler.
        candidates += (replace(o, position="outside") for o in INCIDENTS if o.position == "at")
    for other in candidates:
        # Without --key, the group's other checkpoint can be the one with the setting.
        entry = "" if "--key" in facts else f"Resource : Net\nName     : {other.root}\n\n"
        shown = true_facts(other)
        renamed = {name: text.replace(entry, "") for name, text in shown.items()}
        is_unnamed = not any(name.endswith(".reg") for name in facts) or "--setting" not in facts
        if facts.items() <= shown.items() or (is_unnamed and facts.items() <= renamed.items()):
            yield other


def _moves(answer):
    return [command for command in changes(answer) if command.startswith("Move-")]


def _as_options(incident, facts):
    """Replace each file by the option that states the same."""
    options = {f"{node}.reg": f"--now {node}" for node in incident.nodes}
    options |= {"event.txt": "--restore-failed", "list.txt": "--on-list"}
    names = [options.get(name, name) for name in facts]
    return {name: true_facts(incident)[name] for name in names}


def _check_advice(incident, facts, answer):
    if problem := fault(incident, facts, answer):
        lookalikes = _simpler_lookalikes(incident, facts)
        assert any(not fault(other, facts, answer) for other in lookalikes), problem


def _filled_in(words, truth):
    """Return the facts of a printed command, and the true answers that fill its placeholders."""
    stated, answers = {}, {}
    for option, value in zip(words[::2], words[1::2], strict=True):
        if option == "--file":
            stated[Path(value).name] = truth[Path(value).name]
        elif option == "--now":
            stated[f"--now {value.partition('=')[0]}"] = value
        elif not value.startswith("<"):
            stated[option] = value
        elif option in truth:
            answers[option] = truth[option]
    return stated | answers, answers


def _check_follow_ups(incident, facts, answer):
    """Run each printed command with true answers, for as long as it asks for some."""
    truth = dict(true_facts(incident))
    if incident.position == "above" and incident.is_offline:
        # "No" also fits an offline change without any checkpoint, which the simulator lacks.
        del truth["--on-list"]
    for words in follow_ups(answer):
        stated, answers = _filled_in(words, truth)
        for name, text in facts.items():
            assert name in stated, f"the printed command lacks {name}"
            is_same = stated[name] in {text, text.removesuffix(".corp.example")}
            assert is_same, f"the printed command changes {name}"
        assert answers.keys().isdisjoint(facts), "the printed command asks for a given fact"
        known, following = facts | answers, ask(stated, description=())
        _check_advice(incident, known, following)
        assert result(following) == result(ask(known)), "the printed command adds a fact"
        if answers:
            _check_follow_ups(incident, known, following)


def check(incident, facts):
    """Check the report on some of the true facts and the commands that it prints. Return it."""
    answer = ask(facts)
    _check_advice(incident, facts, answer)
    _check_follow_ups(incident, facts, answer)
    if NO_OWNERS in facts and result(answer) in {"not listed", "not put back"}:
        listed = {name: text for name, text in facts.items() if name != NO_OWNERS}
        listed["cluster.txt"] = true_facts(incident)["cluster.txt"]
        assert _moves(answer) == _moves(ask(listed)), "only a list of owners allows the move back"
    if result(answer) == "not put back" and "--restore-failed" not in facts:
        assert DATE in str(answer), "the event has no date"
    if result(answer) == "made anew" and "--recreated" not in facts:
        assert "2026-03-04" in str(answer), "the log entry has no date"
    # Only with these does a file say neither more nor less than its option.
    is_comparable = incident.position != "above" and {"--setting", "--key", "--then"} <= {*facts}
    if is_comparable and (options := _as_options(incident, facts)) != facts:
        assert result(ask(options)) == result(answer), "options and files give different results"
    return answer


def draw(seed):
    """Return an incident and a random subset of its facts."""
    random = Random(seed)  # noqa: S311 - test data
    incident = random.choice(INCIDENTS)
    share = random.choice((0.25, 0.5, 0.8))
    usual = {"--setting", "--key", "--service", "--should-be", "--then"}
    facts = true_facts(incident)
    names = [name for name in facts if random.random() < (0.8 if name in usual else share)]
    if NO_OWNERS in names and "cluster.txt" in names:
        names.remove(random.choice((NO_OWNERS, "cluster.txt")))
    if incident.position == "above":
        names.append("--key")  # --on-list is about that key
    return incident, {name: facts[name] for name in names}


def main(first, count, *flags):
    """Print each failure and the totals, and return the exit status."""
    failures = decided = repaired = 0
    for seed in range(int(first), int(first) + int(count)):
        incident, facts = draw(seed)
        if "--all-facts" in flags:
            incident = Random(seed).choice(LOSSES)  # noqa: S311 - test data
            facts = true_facts(incident)
        try:
            answer = check(incident, facts)
        except AssertionError as error:
            failures += 1
            sys.stdout.write(f"{seed}: {error}: {incident}, given {' '.join(facts)}\n")
            continue
        if result(answer) == incident.cause:
            decided += 1
            repaired += bool(changes(answer))
    sys.stdout.write(f"{failures} failures; {decided} true causes, {repaired} with a repair\n")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
