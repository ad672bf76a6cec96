"""The list of slow tests, which `bash .ci/test` skips unless it is given `-m thorough`.

`.ci/run` runs both sets. Each slow test has a faster counterpart with fewer readings, smaller
clusters or fewer cases, so that the default run can catch the same bugs.
"""

from typing import Final

THOROUGH: Final = (
    # Exhaustive comparisons on these clusters. Smaller ones are in the default run.
    "test_the_two_readings_agree[nested roots of two resources]",
    "test_the_two_readings_agree[one possible owner]",
    "test_the_two_readings_agree[one group]",
    "test_the_two_readings_agree[observed, one key]",
    "test_the_two_readings_agree[two nodes, one key]",
    "test_the_two_readings_agree[shared root]",
    "test_the_two_readings_agree[nested roots on two nodes]",
    "test_the_two_readings_agree[one node, backup]",
    "test_the_two_readings_agree[ms-cmrp, one key]",
    "test_the_two_readings_agree[observed, shared root]",
    "test_the_two_readings_agree[ms-cmrp, shared root]",
    # Proofs under every reading. mscs-page and windows-observed are in the default run.
    "test_every_obligation_holds[kb174070]",
    "test_every_obligation_holds[ms-cmrp]",
    "test_every_obligation_holds[vcs-regrep]",
    "test_every_obligation_holds[live-pair]",
    "test_they_hold_for_every_action[windows-observed]",
    "test_no_function_leads_back_to_its_sort[kb174070-checkpoints]",
    "test_no_function_leads_back_to_its_sort[mscs-page-checkpoints]",
    "test_no_function_leads_back_to_its_sort[vcs-regrep-checkpoints]",
    "test_no_function_leads_back_to_its_sort[live-pair-checkpoints]",
    # Full versions of checks that the default run samples.
    "test_demo_shows_all_three",
    "test_the_demo_fails_if_its_replicator_has_no_bug",
    "test_the_quick_suite_passes_and_leaves_no_change",
    "test_other_faults_still_happen",
    "test_group_prevents_collision",
    "test_restored_is_documented_as_set_by_a_failed_restore",
    "test_views_accept_legal_traces_of_every_event",
    "test_a_large_group_with_clock_skew_rejects_an_unwritten_value",
    "test_free_wording_never_gets_a_wrong_verdict",
    "test_files_of_every_kind_agree",
    "test_the_whole_suite",
    "test_the_machine_finds_each_bug",
    "test_conform_finds_and_shrinks_each_bug",
    "test_examples_run_from_the_wheel[conform]",
    "test_examples_run_from_the_wheel[stateful]",
    "test_examples_run_from_the_wheel[queries]",
    "test_every_small_design_is_judged_exactly",
    "test_pages_are_deterministic",
    "test_what_is_in_memory_does_not_matter",
    "test_hashing_makes_no_difference",
)
"""Names of tests. A name with parameters selects that case only."""
