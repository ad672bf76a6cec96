"""Which tests are the main ones, and the pytest plugin that restricts a run to them.

`bash .ci/test` loads the plugin; `bash .ci/test --all` and a plain `pytest` do not.
"""

from pathlib import Path
from typing import Final

import pytest

MAIN: Final = (
    # The specification, and its proofs under mscs-page.
    "spec",
    "tests/spec/api",
    "tests/spec/prose/test_notation.py",
    "tests/spec/prose/test_pages.py",
    "tests/spec/system/test_compiler.py",
    "tests/spec/test_ambiguities.py",
    "tests/spec/test_incidents.py",
    "tests/spec/test_readings.py",
    "tests/spec/test_register.py",
    "tests/spec/test_sources.py",
    "tests/proofs/test_engine.py",
    "tests/proofs/test_seven_rules.py",
    "tests/proofs/test_survival.py",
    # The reference model, and its agreement with the specification.
    "model/clusckpt_model",
    "tests/model",
    "tests/monitors",
    "tests/proofs/agreement/test_comparison.py",
    "tests/properties/test_agreement_machine.py",
    "tests/properties/test_model_machine.py",
    # The state machine.
    "tests/stateful/test_machine.py",
    # The oracle.
    "tests/checking/test_check.py",
    "tests/checking/test_histories.py",
    "tests/oracle/test_api.py",
    "tests/oracle/test_blame.py",
    "tests/oracle/test_judgement.py",
    "tests/oracle/test_replay.py",
    "tests/pytest_plugin",
    # The review.
    "tests/design/advice",
    "tests/design/collisions/test_conflicts.py",
    "tests/design/collisions/test_properties.py",
    "tests/design/coverage",
    "tests/design/review/test_designs.py",
    "tests/design/review/test_export_samples.py",
    "tests/design/review/test_missing.py",
    "tests/design/review/test_report.py",
    # Each command.
    "tests/cli/test_every_command.py",
)
"""Files and folders. Their tests need only pytest and the dependencies of clusckpt itself."""

THOROUGH: Final = (
    # Exhaustive comparisons on these clusters. Smaller ones are main tests.
    "test_model_and_transition_system_agree[nested roots of two resources]",
    "test_model_and_transition_system_agree[one possible owner]",
    "test_model_and_transition_system_agree[one group]",
    "test_model_and_transition_system_agree[observed, one key]",
    "test_model_and_transition_system_agree[two nodes, one key]",
    "test_model_and_transition_system_agree[shared root]",
    "test_model_and_transition_system_agree[nested roots on two nodes]",
    "test_model_and_transition_system_agree[one node, backup]",
    "test_model_and_transition_system_agree[ms-cmrp, one key]",
    "test_model_and_transition_system_agree[observed, shared root]",
    "test_model_and_transition_system_agree[ms-cmrp, shared root]",
    # Proofs under the other readings.
    "test_every_obligation_holds[kb174070]",
    "test_every_obligation_holds[ms-cmrp]",
    "test_every_obligation_holds[vcs-regrep]",
    "test_every_obligation_holds[live-pair]",
    "test_step_theorems_hold_for_every_action[windows-observed]",
    "test_sort_graph_is_acyclic[kb174070-checkpoints]",
    "test_sort_graph_is_acyclic[mscs-page-checkpoints]",
    "test_sort_graph_is_acyclic[vcs-regrep-checkpoints]",
    "test_sort_graph_is_acyclic[live-pair-checkpoints]",
    # Full versions of checks that other tests sample.
    "test_demo_prints_proved_rules_within_two_screens",
    "test_the_demo_fails_if_its_replicator_has_no_bug",
    "test_the_quick_suite_passes_and_leaves_no_change",
    "test_other_faults_still_happen",
    "test_group_prevents_collision",
    "test_verdicts_agree_with_the_model_on_more_designs",
    "test_invariants_stay_inductive_with_separate_hosts[faults]",
    "test_restored_is_documented_as_set_by_a_failed_restore",
    "test_views_accept_legal_traces_of_every_event",
    "test_a_large_group_with_clock_skew_rejects_an_unwritten_value",
    "test_free_wording_never_gets_a_wrong_verdict",
    "test_each_kind_of_certificate_passes",
    "test_quick_suite_tests_the_seven_rules_within_its_limits",
    "test_the_machine_finds_each_bug",
    "test_conform_finds_and_shrinks_each_bug",
    "test_examples_run_from_the_wheel[conform]",
    "test_examples_run_from_the_wheel[stateful]",
    "test_examples_run_from_the_wheel[queries]",
    "test_exactly_the_flagged_resources_lose_data",
    "test_pages_are_deterministic",
    "test_text_does_not_depend_on_other_terms_or_order",
    "test_output_does_not_depend_on_the_hash_seed",
)
"""The slowest tests, which are never main tests. A name with parameters selects that case only."""

_PATHS: Final = tuple(Path(__file__).resolve().parents[1] / name for name in MAIN)


def _has_main_tests(path):
    path = path.resolve()
    return any(path.is_relative_to(main) or main.is_relative_to(path) for main in _PATHS)


def pytest_configure(config):
    """Reject an argument that names no main test, because its imports may not be installed."""
    if config.args_source is pytest.Config.ArgsSource.ARGS:
        for argument in config.args:
            path = config.invocation_params.dir / argument.partition("::")[0]
            if path.exists() and not _has_main_tests(path):
                message = f"{argument} has no main tests; add --all to run it"
                raise pytest.UsageError(message)


def pytest_ignore_collect(collection_path):
    """Skip the other files without importing them."""
    return None if _has_main_tests(collection_path) else True


@pytest.hookimpl(trylast=True)  # after conftest.py has marked the tests in `THOROUGH`
def pytest_collection_modifyitems(config, items):
    """Deselect the tests that are marked as `thorough`."""
    slow = dict.fromkeys(item for item in items if item.get_closest_marker("thorough"))
    config.hook.pytest_deselected(items=list(slow))
    items[:] = [item for item in items if item not in slow]


def pytest_report_header():
    """Say that this run is not complete."""
    return "selection: the main tests; `bash .ci/test --all` runs every test"
