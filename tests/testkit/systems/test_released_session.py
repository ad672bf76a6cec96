"""A console session that version 0.2.0 saved still resumes, although the questions were reworded.

`SESSION` is the file that version 0.2.0 writes for `_run`.
"""

import shutil
from io import StringIO
from pathlib import Path

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.prompts import Dialogue
from clusckpt_spec.formats import events as e
from clusckpt_spec.formats.adapter import ObserveParams
from tests.support.samples import TEST_DATA

SESSION = TEST_DATA / "classes/console-session/session-0.2.0.jsonl"
KEY, CONTAINER = "Software\\App", "1\\Provider\\Box"
CALLS = (
    e.OnlineClusterResource("A"),
    e.ClusterResourceControl("A", "CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT", CONTAINER),
    e.ClusterResourceControl("A", "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT", KEY),
    e.RecreateCheckpoints("A"),
)
WANTED = ObserveParams(
    states=("A", "B"),
    registry={"N1": {KEY: ("Mode",), "Software\\Gone": ()}},
    containers={"N1": (CONTAINER,)},
    checkpoints=("A",),
)


def _run(system):
    return [system.call(event).returned for event in CALLS], system.observe(WANTED)


def _resumed(tmp_path, questions):
    session = Path(shutil.copy(SESSION, tmp_path))
    return ConsoleSystem(Dialogue(StringIO(), questions, session))


def test_saved_answers_are_used_without_asking(tmp_path):
    """Each kind of question is matched with its earlier wording."""
    questions = StringIO()
    statuses, observed = _run(_resumed(tmp_path, questions))

    assert questions.getvalue() == ""
    assert statuses[:3] == [0, 2, 183]
    assert observed.states == {"A": "Online", "B": "Offline"}
    assert observed.registry == {"N1": {KEY: {"Mode": 7}, "Software\\Gone": None}}
    assert observed.containers == {"N1": {CONTAINER: "keys 1"}}
    assert observed.checkpoints == {"A": (KEY,)}


def test_an_answer_to_a_different_question_is_rejected(tmp_path):
    """Accepting the earlier wording does not accept the answers of another program."""
    with pytest.raises(UnusableInput, match="a saved answer"):
        _resumed(tmp_path, StringIO()).call(e.OnlineClusterResource("B"))
