"""`check` passes the trace of a `ReferenceCluster`, whose header names its reading."""

import dataclasses
from contextlib import suppress
from random import Random
from typing import get_args

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt_model.cluster import ModelCluster
from clusckpt_spec.formats import trace as trace_format
from clusckpt_spec.readings import KB174070, MSCS_PAGE, READINGS
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules

KEY = "Software\\A"
OTHER = "Software\\B"
BOX = "1\\\\Box"


def draw_arguments(random):
    """Return arguments for each method that changes a cluster."""
    node = random.choice(["N1", "N1", "N2"])
    name = random.choice("AAB")
    key = random.choice([KEY, KEY, OTHER, f"{KEY}\\Sub"])
    return {
        **dict.fromkeys(["online", "offline", "fail", "delete_resource"], (name,)),
        **dict.fromkeys(["create_key", "delete_key", "open_handle", "close_handles"], (node, key)),
        **dict.fromkeys(["crash", "join", "restore_backup"], (node,)),
        **dict.fromkeys(["add_checkpoint", "remove_checkpoint"], (name, key)),
        **dict.fromkeys(["add_crypto_checkpoint", "remove_crypto_checkpoint"], (name, BOX)),
        **dict.fromkeys(["wait", "back_up", "close"], ()),
        "set_value": (node, key, random.choice("vw"), random.randrange(9)),
        "delete_value": (node, key, "v"),
        "generate_keys": (node, BOX, f"keys {random.randrange(9)}"),
        "set_writable": (node, key, random.random() < 0.3),
        "move": (name, random.choice(["N1", "N2", "N2"])),
        "create_resource": (name, name),
    }


def random_clusters(seed, reading):
    """Yield three clusters, which together have had a call of every method."""
    random = Random(f"{seed} {reading}")  # noqa: S311 - test data
    every = [*draw_arguments(random)]
    random.shuffle(every)
    for part in range(3):
        resources = {"A": [KEY], "B": [random.choice([KEY, OTHER])]}
        cluster = clusckpt.ReferenceCluster(
            resources=resources, containers={"A": [BOX]}, reading=reading
        )
        cluster.online("A")
        methods = [*every[part::3], "set_value", "generate_keys", "online"]
        random.shuffle(methods)
        for method in (*methods, "move"):
            with suppress(clusckpt.CallRefused):
                getattr(cluster, method)(*draw_arguments(random)[method])
        yield cluster


def test_every_method_and_reading_is_covered():
    methods = {name: own for name, own in vars(ModelCluster).items() if not name.startswith("_")}
    del methods["trace"]
    commands = {name for name, own in methods.items() if own.__annotations__["return"] is None}

    assert draw_arguments(Random(0)).keys() == commands  # noqa: S311 - test data
    assert {*get_args(trace_format.BuiltInReading)} == READINGS.keys()


# Random calls may show nothing but an allowed loss.
@pytest.mark.long(keep=["ms-cmrp-0"])
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("reading", READINGS)
def test_a_random_trace_passes_in_python_and_from_a_file(reading, seed, tmp_path):
    path = tmp_path / "trace.jsonl"
    named = reading if reading == "ms-cmrp" else None
    for index, cluster in enumerate(random_clusters(seed, reading)):
        cluster.save_trace(path)
        sources = (path, cluster.trace) if index % 2 else (cluster.trace, path)
        for source, strict in zip(sources, (False, True), strict=True):
            report = check_by_the_rules(source, reading=named, strict=strict, other_readings=False)

            assert report.status == 0, str(report)
            assert not report.traces[0].errors


def with_unsaved_keys(reading="mscs-page"):
    cluster = clusckpt.ReferenceCluster(
        resources={"A": [KEY]}, containers={"A": [BOX]}, reading=reading
    )
    cluster.online("A")
    cluster.generate_keys("N1", BOX, "rotated")
    cluster.move("A", "N2")
    cluster.set_value("N2", KEY, "v", 2)  # A trace must show a write that survives.
    cluster.move("A", "N1")
    return cluster


@pytest.mark.long(keep=["junit", "text"])
@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_the_report_says_what_the_default_rejects(form, tmp_path):
    paths = tmp_path / "page.jsonl", tmp_path / "article.jsonl"
    with_unsaved_keys().save_trace(paths[0])
    with_unsaved_keys("kb174070").save_trace(paths[1])

    done = run("check", *paths, "--format", form)

    assert done.returncode == 0
    assert_facts(unwrapped(done.stdout), "names the reading mscs-page", "line 4 violates")
    assert "names the reading kb174070" not in unwrapped(done.stdout)


def test_a_reading_that_the_user_names_comes_first():
    trace = with_unsaved_keys().trace

    assert "mscs-page" in str(clusckpt.check(trace)).splitlines()[0]
    assert clusckpt.check(trace, reading="windows-observed").status == 1


def test_a_reading_that_allows_data_loss_is_only_suggested():
    report = clusckpt.check(with_unsaved_keys("ms-cmrp").trace)

    assert report.status == 1
    assert "--reading ms-cmrp" in report.traces[0].advice[0]


def test_the_result_stays_if_the_named_reading_rejects_the_trace_too():
    trace = with_unsaved_keys().trace
    named, plain = (
        clusckpt.check(replace(trace, header=replace(trace.header, reading=reading)))
        for reading in ("kb174070", None)
    )

    assert named == plain
    assert named.status == 1


def test_a_changed_reading_is_not_named():
    changed = dataclasses.replace(KB174070, name=MSCS_PAGE.name)

    assert with_unsaved_keys(changed).trace.header.reading is None
