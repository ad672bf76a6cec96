"""Programs and stored files from version 0.16.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json

import pytest

import clusckpt
from tests.support.commands import run
from tests.support.releases.released import (
    RELEASED,
    as_json,
    by_fingerprint,
    documents,
    has_all,
    verdicts_and_violations,
)

FILES = RELEASED / "0.16.0"


def advice_of(review):
    """Return the ID and the level of each warning and note, by fingerprint."""
    return {
        advice["fingerprint"]: (advice["id"], advice.get("level")) for advice in review["advice"]
    }


def test_traces_with_harmless_captures_alternatives_or_containers_keep_their_verdicts():
    (then,) = documents(FILES / "check.json")
    traces = sorted(FILES.glob("trace-*.jsonl"))
    now = as_json(clusckpt.check(*traces, reading="windows-observed"))

    assert verdicts_and_violations(now) == verdicts_and_violations(then)


def test_advice_on_containers_and_alternatives_keeps_its_fingerprints():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review(FILES / "cluster.yaml", FILES / "install.ps1"))

    assert advice_of(now).items() >= advice_of(then).items()
    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])


def test_a_key_with_a_remark_is_still_doubtful():
    (then,) = documents(FILES / "review-remark.json")
    now = as_json(clusckpt.review(FILES / "remark.yaml"))

    assert now["status"] == then["status"]
    assert advice_of(now).items() >= advice_of(then).items()


def test_an_export_whose_pseudonyms_hide_a_doubt_marks_its_lists_as_not_known(tmp_path):
    pseudonyms = tmp_path / "stand-ins.json"
    done = run("export", FILES / "remark.yaml", "--to", "cluster", "--stand-ins", pseudonyms)

    assert has_all([json.loads(done.stdout)], documents(FILES / "cluster.json"))


def test_explain_leaves_the_cause_of_a_lost_container_open():
    (then,) = documents(FILES / "explain.json")
    done = run("explain", "--file", FILES / "trace-container.jsonl", "--format", "json")
    now = json.loads(done.stdout)

    assert done.returncode == 3
    assert [name for name in then if type(now.get(name)) is not type(then[name])] == []
    assert has_all(now, {name: then[name] for name in ("verdict", "rule", "causes")})


def test_the_message_of_a_class_stays_and_the_known_names_are_in_a_note(checkpoint_oracle):
    class Strict(clusckpt.ReferenceCluster):
        def online(self, resource):
            if resource != "SQL":
                raise KeyError(resource)
            super().online(resource)

    cluster = checkpoint_oracle.watch(Strict)
    with pytest.raises(KeyError) as raised:
        cluster.online("Absent")
    cluster.online("SQL")

    assert raised.value.args == ("Absent",)
    assert "SQL" in " ".join(raised.value.__notes__)
