"""The committed vector files match the generator's output, regardless of the hash seed."""

import subprocess
import sys
from dataclasses import replace

import pytest

from clusckpt.testkit.vectors.bundled import committed, folder
from clusckpt.testkit.vectors.cases import CaseGenerator, GeneratedCase
from clusckpt.testkit.vectors.files import file_of, serialize_topic
from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics import TOPICS
from clusckpt_spec.formats.vectors import Case

WHOLE = "deletion"
"""The subject whose file is compared byte for byte; `clusckpt vectors --check` compares all."""

SMALL_SCRIPT = (
    "from dataclasses import replace;"
    "from clusckpt.testkit.vectors.cases import CaseGenerator;"
    "from clusckpt.testkit.vectors.files import serialize_topic;"
    "from clusckpt.testkit.vectors.topics.failures import FAILURES as F;"
    "small = replace(F, scripts=F.scripts[::40]);"
    "print(serialize_topic(small, list(CaseGenerator(small).cases())).listed.sha256)"
)


def test_a_file_is_generated_byte_for_byte() -> None:
    assert file_of(WHOLE).content == folder().joinpath(f"{WHOLE}.json").read_bytes()


@pytest.mark.long(keep=["containers"])
@pytest.mark.parametrize("subject", TOPICS, ids=lambda one: one.name)
def test_sampled_scripts_reproduce_committed_cases(subject: Topic) -> None:
    """The sample includes scripts of every topic."""
    small = replace(subject, scripts=subject.scripts[::25])
    cases = list(CaseGenerator(small).cases())
    shipped = {case.id: case for case in committed()[f"{subject.name}.json"].cases}

    assert cases
    assert [summary(one) for one in cases] == [summary(shipped[one.id]) for one in cases]


def summary(case: GeneratedCase | Case) -> tuple[object, ...]:
    """Return the contents of a case that do not follow from its ID."""
    return case.id, case.readings, case.rules, case.ambiguities, case.kills


@pytest.mark.long
def test_output_does_not_depend_on_the_hash_seed() -> None:
    """Two processes that hash in different ways write the same file."""
    written = {
        subprocess.run(  # noqa: S603 - this very interpreter
            [sys.executable, "-c", SMALL_SCRIPT],
            env={"PYTHONHASHSEED": seed},
            check=True,
            capture_output=True,
        ).stdout
        for seed in ("1", "2")
    }

    assert len(written) == 1


def test_empty_topic_differs_from_the_committed_file() -> None:
    """A topic without scripts has no cases and different content."""
    empty = serialize_topic(replace(TOPICS[0], scripts=()), [])

    assert empty.content != folder().joinpath("capture.json").read_bytes()
    assert empty.listed.cases == 0
