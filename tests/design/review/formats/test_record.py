"""A report records its input and every checkpoint."""

import hashlib
import re

import pytest

import clusckpt
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/node-failures"


def review(name, *options):
    return run("review", str(DATA / name), *options)


@pytest.mark.parametrize("form", ["markdown", "html"])
def test_record_has_the_input_and_every_checkpoint(form):
    path = DATA / "production.yaml"
    record = review(path.name, "--format", form).stdout.rpartition("What was reviewed")[2]

    assert hashlib.sha256(path.read_bytes()).hexdigest() in record
    for resource in clusckpt.load_cluster(path).resources:
        for key in (*(e.key for e in resource.registry_checkpoints), *resource.crypto_checkpoints):
            assert re.search(f"{re.escape(resource.name)}.*{re.escape(key)}.*PRD-N", record)


def test_only_a_resource_with_a_warning_is_marked():
    path = DATA / "production.yaml"
    report = clusckpt.review(path)
    html = clusckpt.review_html(report, path)
    warned = {p.partition(": ")[0] for a in report.advice if a.level == "warning" for p in a.places}

    assert {*re.findall("!</span> <bdi>(.*?)<", html)} == warned & {*report.free} != set()
    assert hashlib.sha256(path.read_bytes()).hexdigest() in html
