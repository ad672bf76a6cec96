"""After a crash, the follower guesses the version of a tree that the next lines show."""

from clusckpt.oracle.following.factored.cell import valid_value
from clusckpt.oracle.following.factored.guesses import _likeliest
from clusckpt.oracle.following.factored.versions import with_value
from clusckpt_model.registry import EMPTY_KEY, key_path
from clusckpt_spec.formats import events
from tests.support.oracle.factored.clusters import line

ROOT = "S\\A"


def tree(**values):
    made = EMPTY_KEY
    for name, value in values.items():
        made = with_value(made, (), valid_value(events.RegSetValueEx("N1", ROOT, name, value)))
    return made


def read(**values):
    return line(events.Observe(), registry={"N2": {ROOT: values}})


def test_later_reads_narrow_the_guess_until_one_version_is_left():
    versions = [tree(a=1, b=1), tree(a=1, b=2), tree(a=2, b=2)]

    assert _likeliest(key_path(ROOT), versions, [read(a=1), read(b=1)]) == versions[0]


def test_a_value_that_was_written_after_the_crash_does_not_steer_the_guess():
    versions = [tree(a=1, b=1), tree(a=2, b=2)]
    upcoming = [line(events.RegSetValueEx("N2", ROOT, "a", 2), 0), read(a=2), read(b=1)]

    assert _likeliest(key_path(ROOT), versions, upcoming) == versions[0]


def test_a_read_of_a_missing_key_steers_the_guess():
    subkey = valid_value(events.RegSetValueEx("N1", ROOT, "a", 1))
    versions = [tree(a=1), with_value(tree(a=1), ("Sub",), subkey)]
    missing = line(events.Observe(), registry={"N2": {f"{ROOT}\\Sub": None}})

    assert _likeliest(key_path(ROOT), versions, [missing]) == versions[0]
