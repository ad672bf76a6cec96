"""One run lists every awkward value that a copier damages, and an exclusion buys no pass."""
# ruff: noqa: D101, D102, S311

import json
import warnings
from random import Random

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis.stateful import run_state_machine_as_test

from clusckpt import MemoryCopier
from clusckpt.examples import colliding_design
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance import Budget, Plan, run
from clusckpt.testkit.conformance.generators.awkward_data import ORDINARY, catalogue
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.conformance.reports.report import dump_report
from clusckpt.testkit.exclusions import start_without
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.values import RawValue

pytestmark = pytest.mark.usefixtures("awkward_data")

ROOT = "Software\\App"
AWKWARD = [(ROOT + below, name, value) for below, name, value in catalogue()[len(ORDINARY) :]]
FEW = settings(max_examples=6, phases=[Phase.generate], suppress_health_check=list(HealthCheck))


class Correct(MemoryCopier):
    def save(self, _key, name, value):
        return [(name, value)]

    def capture(self, node, root):
        tree = self.read_tree(node, root)
        return {
            key: dict(saved for item in values.items() for saved in self.save(key, *item))
            for key, values in tree.items()
        }

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


class ThreeDefects(Correct):
    def save(self, _key, name, value):
        if isinstance(value, str):
            value = value.replace("\x85", " ").replace("\\n", "\n")
        return [(name.replace("\ufeff", ""), value)]


def conform(factory, budget=10, **options):
    system = ReportingSystem(factory)
    chosen = {"shrink": False, "max_shrinks": 1000} | options
    plan = Plan(budget=Budget(programs=budget), **chosen)
    return conformance.report(run(system, system.initialize(), plan))


def listed(report):
    return {(value.symptom, value.key, value.name) for value in report.damaged_values}


@pytest.mark.long
def test_one_run_shows_three_defects_as_text():
    report = conform(ThreeDefects)
    text = str(report)

    assert report.verdict == "violates"
    assert "wrote '\\\\n', got '\\n' (kind: punctuation-in-text)" in text
    assert "wrote 'a\\x85b', got 'a b' (kind: control-characters-in-text)" in text
    assert "awkward data, missing: 3 values\n  REG_DWORD '\\ufeff' in" in text
    assert text.replace("\n", "").isprintable()
    assert len(json.loads(dump_report(report))["damaged_values"]) == 10
    assert report.values_not_tried == 0


@pytest.mark.long
@pytest.mark.parametrize("seed", range(3))
def test_the_list_has_exactly_the_planted_faults(seed):
    """The plain counterpart is the plan of the faults itself."""
    symptoms = ["changed data", "changed type", "missing", "new", "exception"]
    chosen = Random(seed).sample(AWKWARD, 10)
    plan = {(key, name): symptoms[n % 5] for n, (key, name, _) in enumerate(chosen)}

    class Planted(Correct):
        def save(self, key, name, value):
            kind, data = self.to_bytes(value)
            return {
                None: [(name, value)],
                "changed data": [(name, self.from_bytes(kind, data + b"??"))],
                "changed type": [(name, self.from_bytes(kind ^ 1, data))],
                "missing": [],
                "new": [(name, value), ("Added", 1)],
            }[plan.get((key, name))]

    report = conform(Planted, keep_going=True)

    wanted = {(s, key, "Added" if s == "new" else name) for (key, name), s in plan.items()}
    assert listed(report) == wanted
    assert (report.verdict, report.values_not_tried) == ("violates", 0)
    assert {v.error for v in report.damaged_values} == {"", "KeyError: 'exception'"}


@pytest.mark.long
def test_kinds_of_change_come_first_then_types_and_the_rest_is_counted():
    class CutsRawData(Correct):
        def save(self, key, name, value):
            is_hit = isinstance(value, RawValue) and "\\Data" in key
            return [(name, RawValue(value.type, "ab") if is_hit else value)]

    report = conform(CutsRawData)

    # The first three values get longer, keep their length, and get shorter.
    assert [len(value.written.hex) for value in report.damaged_values[:3]] == [0, 2, 8]
    assert len({value.type for value in report.damaged_values[7:13]}) == 6
    assert f"  and {len(report.damaged_values) - 6} more" in str(report)


class Raises(Correct):
    def save(self, _key, name, value):
        assert value != "a\x85b"
        return [(name, value)]


@pytest.mark.long
def test_values_beyond_the_limit_on_resets_are_counted_as_not_tried():
    report = conform(Raises, keep_going=True, shrink=True, max_shrinks=2)

    assert (report.verdict, report.damaged_values) == ("undecided", ())
    assert len(AWKWARD) / 2 <= report.values_not_tried <= len(AWKWARD)
    assert f"not tried: {report.values_not_tried} awkward values" in str(report)


@pytest.mark.long
def test_without_keep_going_an_exception_is_not_split():
    report = conform(Raises)

    assert (report.damaged_values, report.values_not_tried) == ((), len(catalogue()))


@pytest.mark.long(keep=["exception"])
@pytest.mark.parametrize("fault", ["exception", "loss"])
def test_nothing_is_listed_if_an_ordinary_value_fails_too(fault):
    class Broken(Correct):
        def save(self, _key, _name, value):
            assert fault == "loss" or value == 1
            return [("v", 1)]

    report = conform(Broken, keep_going=True)

    assert (report.ordinary_value_fails, report.damaged_values) == (True, ())
    assert "an ordinary value failed too" in str(report)


@pytest.mark.long
def test_a_value_that_spoils_the_whole_copy_is_found_by_splitting():
    class Swallows(Correct):
        def capture(self, node, root):
            tree = self.read_tree(node, root)
            return {root: {}} if any("a\u2028b" in v.values() for v in tree.values()) else tree

    (damaged,) = conform(Swallows, keep_going=True).damaged_values

    assert (damaged.symptom, damaged.written) == ("missing", "a\u2028b")


@pytest.mark.long
def test_damage_at_the_move_hides_no_exception_of_the_second_restore():
    class FailsOverOldData(ThreeDefects):
        def restore(self, node, root, copy):
            assert not any("PSPath" in values for values in self.read_tree(node, root).values())
            super().restore(node, root, copy)

    report = conform(FailsOverOldData, keep_going=True)

    assert {"exception", "changed data"} <= {value.symptom for value in report.damaged_values}
    assert any("awkward data, exception" in line for line in report.caveats())


@pytest.mark.long
def test_the_awkward_data_follows_a_series_of_exceptions():
    class CannotFail(ThreeDefects):
        def fail(self, _resource):
            raise NotImplementedError

    report = conform(CannotFail, keep_going=True)

    assert report.verdict == "violates"
    assert len(report.damaged_values) == 10


class LosesEverything(Correct):
    excluded_inputs = (lambda _key, _name, _value: True,)

    def save(self, *_):
        return []


class LosesAllText(Correct):
    excluded_inputs = (lambda _key, _name, value: isinstance(value, str),)

    def save(self, _key, name, value):
        return [(name, "" if isinstance(value, str) else value)]


def test_a_predicate_that_excludes_every_value_buys_no_pass():
    report = conform(LosesEverything)

    assert report.verdict == "undecided"
    assert "a predicate excludes them all" in report.undecided_because[0]
    assert "increase" not in str(report)
    assert conform(LosesEverything, budget=3).verdict == "undecided"


@pytest.mark.long
@pytest.mark.parametrize(
    ("exclusion", "types", "count"),
    [
        (*LosesAllText.excluded_inputs, ("REG_SZ",), sum(type(e[2]) is str for e in catalogue())),
        (lambda _key, _name, value: value == "a\x85b", (), 1),
        ("rare-types", (), 0),
    ],
    ids=["text", "narrow", "kind"],
)
def test_only_a_predicate_for_a_whole_type_gets_a_warning(exclusion, types, count):
    report = conform(Correct, excluded_inputs=(exclusion,))

    assert report.verdict == ("undecided" if types == ("REG_SZ",) else "conforms")
    assert (report.types_not_written, report.values_excluded) == (types, count)
    assert ("warning: no value of type REG_SZ" in str(report)) == bool(types)


@pytest.mark.long
def test_a_narrow_predicate_is_not_blamed_for_types_that_the_budget_left_out():
    def has_line_feed(_key, _name, value):
        return b"\n" in Correct.to_bytes(value)[1]

    assert not conform(Correct, excluded_inputs=(has_line_feed, "large-trees")).types_not_written


class InvertedPredicate(LosesEverything):
    excluded_inputs = (lambda _key, name, _value: name.isascii(),)


@pytest.mark.long
def test_a_predicate_for_all_ordinary_values_leaves_the_root_to_be_tested():
    assert conform(InvertedPredicate).verdict == "violates"
    with pytest.raises(RuleBroken):
        run_machine(InvertedPredicate)


def test_a_predicate_that_keeps_only_unwritable_values_buys_no_pass():
    class KeepsUnknownTypes(LosesEverything):
        excluded_inputs = (lambda _key, _name, value: MemoryCopier.to_bytes(value)[0] < 12,)

        def set_value(self, *_):
            raise ValueError

    assert conform(KeepsUnknownTypes).verdict == "undecided"


@pytest.mark.long
def test_no_reset_has_an_excluded_value():
    class RejectsNumbers(Correct):
        excluded_inputs = (lambda _key, _name, value: isinstance(value, int),)

        def save(self, _key, name, value):
            assert not isinstance(value, int)
            return [(name, value)]

    assert conform(RejectsNumbers).verdict == "conforms"


@pytest.mark.long
def test_the_probe_of_unknown_types_uses_no_excluded_name():
    class LosesUnknownTypes(Correct):
        excluded_inputs = (lambda _key, name, _value: len(name) == 1,)

        def set_value(self, node, key, name, value):
            assert len(name) != 1
            super().set_value(node, key, name, value)

        def save(self, _key, name, value):
            return [] if self.to_bytes(value)[0] > 11 else [(name, value)]

    assert conform(LosesUnknownTypes).verdict == "violates"


@pytest.mark.long
def test_a_predicate_leaves_the_root_under_a_key_prefix_too():
    class SkipsRoot(ThreeDefects):
        excluded_inputs = (lambda key, _name, _value: key == "Software\\Test\\App",)

    assert conform(SkipsRoot, sandbox=Sandbox.under("Software\\Test")).verdict == "violates"


@pytest.mark.long
def test_a_machine_takes_a_predicate_that_matches_only_with_its_key_prefix():
    def is_root(key, _name, _value):
        return key.endswith("Lab\\App")

    class Strict(ThreeDefects):
        def set_value(self, node, key, name, value):
            assert not is_root(key, name, value)
            super().set_value(node, key, name, value)

    with pytest.raises(RuleBroken):
        run_machine(Strict, key_prefix="Software\\Lab", excluded_inputs=[is_root])


@pytest.mark.parametrize(
    ("predicate", "stays"),
    [
        (lambda key, _name, _value: key == "Software\\Acme", True),
        (lambda key, _name, _value: key.startswith("Software\\Acme\\"), True),
        (lambda key, _name, _value: key.startswith("Software\\Acme"), False),
    ],
)
def test_the_main_root_goes_only_if_a_predicate_excludes_its_whole_tree(predicate, stays):
    root = "Software\\Acme"
    start = ResetParams(walk_cluster([("R1", "G1", [root])], ("N1", "N2"), "N1", "x64"), {})

    (resource,) = start_without([predicate], start, [root]).cluster.resources

    assert bool(resource.registry_checkpoints) == stays


def test_a_predicate_leaves_no_empty_key():
    start = ResetParams(colliding_design(), {"N1": {ROOT: {"Port": "x"}, f"{ROOT}\\Empty": {}}})

    registry = start_without([lambda _key, _name, value: value == "x"], start).registry

    assert registry == {"N1": {ROOT: {"Port": 1}, f"{ROOT}\\Empty": {}}}


def test_an_empty_key_gets_no_excluded_value():
    start = ResetParams(colliding_design(), {"N1": {ROOT: {"Port": 1}}})
    exclusions = ["empty-keys", lambda _key, _name, value: isinstance(value, int)]

    assert start_without(exclusions, start).registry == {"N1": {ROOT: {"Port": "x"}}}


@pytest.mark.long
def test_damage_that_depends_on_a_position_lists_one_value():
    class DropsLast(Correct):
        def capture(self, node, root):
            tree = super().capture(node, root)
            if sum(map(len, tree.values())) > 100:
                [values for values in tree.values() if values][-1].popitem()
            return tree

    assert len(conform(DropsLast, keep_going=True).damaged_values) == 1


def run_machine(system, **own):
    fields = {"create_system": system, "artifacts": None, "max_shrinks": 0}
    run_state_machine_as_test(type("Machine", (CheckpointMachine,), fields | own), settings=FEW)


def test_the_machine_fails_if_a_predicate_excludes_its_only_root():
    cluster = walk_cluster([("R1", "G1", ["Software\\Acme"])], ("N1", "N2"), "N1", "x64")
    excluded = [lambda key, _name, _value: "acme" in key.lower()]

    with pytest.raises(ValueError, match="a predicate excludes them all"):
        run_machine(Correct, cluster=cluster, excluded_inputs=excluded, left_out=["add_checkpoint"])


def test_the_machine_fails_if_a_predicate_excludes_every_value():
    with pytest.raises(ValueError, match="a predicate excludes them all"):
        run_machine(LosesEverything)


@pytest.mark.long
def test_the_machine_warns_of_an_excluded_type():
    run_machine(LosesAllText)

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        take_reports()
    assert any("no value of type REG_SZ" in str(warning.message) for warning in caught)


@pytest.mark.long
def test_the_machine_lists_the_damaged_values():
    class DropsMarks(Correct):
        def save(self, _key, name, value):
            return [] if name == "\ufeffa" else [(name, value)]

    with pytest.raises(RuleBroken) as failure:
        run_machine(DropsMarks)

    assert "awkward data, missing: 1 value" in failure.value.__notes__


def test_a_restore_may_pass_raw_data_as_a_dict():
    copier = Correct(colliding_design(), {})
    node = colliding_design().nodes[0]

    copier.write_tree(node, {ROOT: {"v": {"type": "REG_BINARY", "hex": "00"}}})

    assert copier.read_key(node, ROOT) == {"v": RawValue("REG_BINARY", "00")}


@pytest.mark.long
def test_value_names_that_differ_only_under_casefold_are_written():
    class Folds(Correct):
        def capture(self, node, root):
            return {
                key: dict({name.casefold(): (name, v) for name, v in values.items()}.values())
                for key, values in self.read_tree(node, root).items()
            }

    assert listed(conform(Folds)) == {("missing", f"{ROOT}\\Alike\\a", "Straße")}


def test_a_shrunk_failure_of_the_first_copy_is_described_plainly():
    class ShortBinary(Correct):
        def save(self, _key, name, value):
            kind, data = self.to_bytes(value)
            return [(name, self.from_bytes(kind, bytes(len(data))) if kind == 0 else value)]

    text = str(conform(ShortBinary, shrink=True, budget=9))

    assert "\\Name1 = REG_NONE" in text
    assert "the first stored copy was taken at the set-up" in text


@pytest.mark.long
def test_a_line_break_of_unicode_is_no_further_call_of_the_trace():
    class ChangesBreak(Correct):
        def save(self, _key, name, value):
            return [(name, " " if value == "\x85" else value)]

    report = conform(ChangesBreak, shrink=True)

    assert "(3 calls)" in str(report)
    assert all(map(json.loads, report.findings[0].trace))


@pytest.mark.long
def test_a_renamed_value_is_reported_as_missing_and_as_new():
    class Renames(Correct):
        def save(self, _key, name, value):
            return [("" if name == "(Default)" else name, value)]

    assert "one value did not arrive and one value appeared" in str(conform(Renames, shrink=True))
