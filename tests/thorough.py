"""The list of slow tests, which `bash .ci/test` skips unless it is given `-m thorough`.

`.ci/run` runs both sets. Each slow test has a faster counterpart with fewer readings, smaller
clusters or fewer cases, so that the default run can catch the same bugs.
"""

from typing import Final

THOROUGH: Final = (
    # Exhaustive comparisons on these clusters. Smaller ones are in the default run.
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
    # Proofs under every reading. mscs-page and windows-observed are in the default run.
    "test_every_obligation_holds[kb174070]",
    "test_every_obligation_holds[ms-cmrp]",
    "test_every_obligation_holds[vcs-regrep]",
    "test_every_obligation_holds[live-pair]",
    "test_step_theorems_hold_for_every_action[windows-observed]",
    "test_sort_graph_is_acyclic[kb174070-checkpoints]",
    "test_sort_graph_is_acyclic[mscs-page-checkpoints]",
    "test_sort_graph_is_acyclic[vcs-regrep-checkpoints]",
    "test_sort_graph_is_acyclic[live-pair-checkpoints]",
    # Full versions of checks that the default run samples.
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
"""Names of tests. A name with parameters selects that case only."""
