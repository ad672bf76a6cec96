"""Each example about a surviving write fails if nothing is restored, or the tree from before it."""

import inspect
import json
import re
import runpy
import sys
from contextlib import closing, nullcontext
from copy import deepcopy
from types import SimpleNamespace

import pytest
from hypothesis import Phase, settings

from clusckpt import MemoryCopier
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from tests.support.commands import run
from tests.support.project.documents import DOCS, page
from tests.support.samples import matching

EXAMPLES = DOCS / "examples"
BUGS = ["nothing", "old tree"]
PAGES = [DOCS.parent / "README.md", DOCS / "tutorial.md", *matching(DOCS, "how-to/*.md")]
NOT_ABOUT_SURVIVAL = {"test_a_start_removes_an_offline_change", "test_a_deleted_key_stays_deleted"}


def regression_tests():
    """Yield the name and the module of every test that uses the oracle, with its bug fixed."""
    modules = [(path, path.read_text("utf-8")) for path in matching(EXAMPLES, "**/*.py")]
    for path in PAGES:
        blocks = re.findall(r"(?s)```python[ \w]*\n(.*?)```", path.read_text("utf-8"))
        modules += [(path, block) for block in blocks]
    for path, source in modules:
        fixed = source.replace("self.saved or ", "")
        for name in re.findall(r"def (test_\w+)\(.*checkpoint_oracle", source):
            if name not in NOT_ABOUT_SURVIVAL:
                yield pytest.param(name, fixed, id=f"{path.stem}-{name}")


def copier_with(bug, base):
    class Faulty(base):
        def __init__(self, *arguments):
            self.first = {}
            super().__init__(*arguments)

        def restore(self, node, root, copy):
            if bug == "old tree":
                super().restore(node, root, self.first.setdefault(root, deepcopy(copy)))

    return Faulty if bug else base


def tool_with(bug, base):
    class Faulty(base):
        def move(self, node):
            self.saved = {"Port": 1} if bug == "old tree" else {}
            super().move(node)

    return Faulty if bug else base


@pytest.mark.parametrize("bug", [None, *BUGS])
@pytest.mark.parametrize(("name", "source"), [*regression_tests()])
def test_a_regression_test(monkeypatch, name, source, bug):
    tool = runpy.run_path(EXAMPLES / "test_tool.py")
    replicator = copier_with(bug, runpy.run_path(EXAMPLES / "replicator.py")["Replicator"])
    monkeypatch.setitem(sys.modules, "test_tool", SimpleNamespace(**tool))
    monkeypatch.setitem(sys.modules, "replicator", SimpleNamespace(Replicator=replicator))
    names = {"Replicator": replicator}
    exec(source, names)  # noqa: S102 - our own manual
    names["Tool"] = tool_with(bug, tool["Tool"])
    test = names[name]
    cluster = SmallCluster(**test.pytestmark[0].kwargs if hasattr(test, "pytestmark") else {})
    oracle = CheckpointOracle(default_cluster=lambda: cluster)
    fixtures = {"checkpoint_cluster": cluster, "checkpoint_oracle": oracle}

    with closing(oracle), pytest.raises(RuleBroken) if bug else nullcontext():
        test(*map(fixtures.get, inspect.signature(test).parameters))
        oracle.warn(fail=True)


def test_the_regression_tests_are_found():
    places = {case.id.partition("-test_")[0] for case in regression_tests()}

    assert places >= {"README", "use-the-oracle", "test_tool"}


@pytest.mark.parametrize("bug", BUGS)
def test_the_machine_for_two_instances(bug):
    class Correct(MemoryCopier):
        def capture(self, node, root):
            return self.read_tree(node, root)

        def restore(self, node, root, copy):
            self.delete_key(node, root)
            self.write_tree(node, copy)

    def faulty(**fields):
        cluster = SmallCluster(groups={"A0": "A0", "A1": "A1"}, **fields)
        empty = {node: {"Software\\A0": {}, "Software\\A1": {}} for node in cluster.nodes}
        return copier_with(bug, Correct)(*cluster(registry=empty).initial)

    test = runpy.run_path(EXAMPLES / "test_two_instances.py")["test_separate_keys_keep_their_data"]
    test.__globals__["ReferenceCluster"] = faulty
    test.__globals__["settings"] = lambda **size: settings(phases=[Phase.generate], **size)

    with pytest.raises(AssertionError, match="lost its data"):
        test()


def guide_log():
    guide = page("how-to/log-an-application.md")
    header, first, second = re.findall(r"(?s)```jsonl.*?\n(.*?)```", guide)
    return header + first + second


PAGE_READING = ["--strict", "--reading", "mscs-page"]
REQUIRING = ["--strict", "--require", "CKPT-RESTORE-BEFORE-ONLINE"]
LOGS = {
    "guide": ([], 0),
    "lost-change.jsonl": ([], 1),
    "skipped-restore.jsonl": (["--strict"], 1),
    "seven-rules/correct/1-capture.jsonl": (PAGE_READING, 0),
    "seven-rules/correct/3-restore.jsonl": (PAGE_READING, 0),
    "pacemaker/traces/moves.jsonl": (REQUIRING, 0),
    "pacemaker/traces/failures.jsonl": (["--strict"], 0),
}
"""The options with which the manual checks each log, and its status as it is."""


def log_with(bug, text):
    """Return what the same logger would write: only the trees that it has read are different."""
    header, *lines = map(json.loads, text.splitlines())
    old = header["registry"]["N1"]
    for line in lines:
        seen = line.get("observed", {})
        copies = [copy for roots in seen.get("stored", {}).values() for copy in roots.values()]
        trees = [seen["registry"].get("N2", {})] if "registry" in seen else copies
        for tree in trees:
            tree |= {key: old.get(key) if bug == "old tree" else {} for key in tree}
    return "".join(f"{json.dumps(line)}\n" for line in (header, *lines))


@pytest.mark.long(
    keep=["seven-rules/correct/1-capture.jsonl-None", "*-None", "seven-rules/correct/1-*"]
)
@pytest.mark.parametrize("bug", [None, *BUGS])
@pytest.mark.parametrize("name", LOGS)
def test_a_log(tmp_path, name, bug):
    options, status = LOGS[name]
    text = guide_log() if name == "guide" else page(f"examples/{name}")
    path = tmp_path / "trace.jsonl"
    path.write_text(log_with(bug, text) if bug else text, encoding="utf-8")

    assert run("check", *options, path).returncode == (1 if bug else status)


@pytest.mark.parametrize(
    ("port", "is_seen_alive", "status"), [(3, True, 0), (1, True, 1), (1, False, 3)]
)
def test_the_variants_of_the_log_have_the_verdicts_that_the_guide_states(
    tmp_path, port, is_seen_alive, status
):
    lines = guide_log().replace('{"Port": 2}', f'{{"Port": {port}}}').splitlines()
    path = tmp_path / "trace.jsonl"
    path.write_text("\n".join(line for line in lines if is_seen_alive or '"at": 90' not in line))

    assert run("check", path).returncode == status


@pytest.mark.parametrize("is_fixed", [False, True])
def test_the_test_of_the_wrapped_tool_fails_until_its_bug_is_fixed(is_fixed, monkeypatch):
    tool = SimpleNamespace(**runpy.run_path(EXAMPLES / "settings_sync.py"))
    install = tool.Store.install

    def erase_and_install(store, path, bundle):
        store.erase(path)
        install(store, path, bundle)

    tool.Store.install = erase_and_install if is_fixed else install
    monkeypatch.setitem(sys.modules, "settings_sync", tool)
    wrapper = SimpleNamespace(**runpy.run_path(EXAMPLES / "wrapped_sync.py"))
    monkeypatch.setitem(sys.modules, "wrapped_sync", wrapper)
    test = runpy.run_path(EXAMPLES / "test_wrapped_sync.py")["test_a_deleted_key_stays_deleted"]
    oracle = CheckpointOracle(default_cluster=SmallCluster)

    with closing(oracle), nullcontext() if is_fixed else pytest.raises(RuleBroken):
        test(oracle)
        oracle.warn(fail=True)
