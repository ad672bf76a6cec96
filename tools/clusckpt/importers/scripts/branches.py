"""What one block of an `if` shows about the cluster, and whether it ends the script."""

import re
from collections.abc import Sequence
from typing import Final

lazy from tree_sitter import Node

from clusckpt.importers.facts import ScriptStep, StepKind
from clusckpt.importers.powershell.syntax import Script, name_of, source_of
from clusckpt.importers.scripts.conditions import (
    is_dry_run_test,
    is_negated,
    lists_cluster_objects,
    owner_test,
    state_test,
)
from clusckpt.importers.scripts.constructs import flattened
from clusckpt.importers.scripts.partial_values import PartialEvaluator
from clusckpt.importers.scripts.targets import written_as
from clusckpt.importers.step_list import END, StepList

REMOVALS: Final = frozenset({StepKind.REMOVE, StepKind.REMOVE_CHECKPOINT})

_WAITS = re.compile(r"read-host|readkey|\bpause\b", re.IGNORECASE)
_THROW_GOES_ON = re.compile(r"erroractionpreference\s*+=\s*+\W?(?:silently|ignore)", re.IGNORECASE)
_OWNER_SEEN: Final = {True: StepKind.OWNER_IN_DOUBT, False: StepKind.NOT_OWNER}


class Branch:
    """Adds the steps that say what a condition has shown of a resource's state or owner."""

    def __init__(self, condition: Node, steps: StepList, evaluator: PartialEvaluator) -> None:
        """Recognize the tests in a condition."""
        self._condition = condition
        self._steps = steps
        self._evaluator = evaluator
        self._test = state_test(condition, evaluator)
        self._owner = owner_test(condition, evaluator)

    def add_if_taken(self, block: Node, opposite: Sequence[str]) -> None:
        """Add what holds at the beginning of the block. `opposite` are the conditions that fail."""
        steps = self._steps
        test = self._test
        if self._owner:
            steps.add(_OWNER_SEEN[self._owner.is_equal], node=self._owner.node)
        if opposite:  # A path on which the opposite holds does not get here.
            steps.control(StepKind.UNLESS, END, opposite)
        if test and test.means_online and test.is_exact:
            test.add_to(steps, StepKind.SEEN_ONLINE)
        elif test and not test.means_online:
            # Seen offline is as good as stopped, unless the script waits for an operator.
            is_vague = test.is_vague or bool(_WAITS.search(source_of(block)))
            test._replace(is_vague=is_vague).add_to(steps, StepKind.STOP)

    def add_if_skipped(self, inside: Sequence[ScriptStep], script_text: str) -> None:
        """Add what holds on the path that skips a block with the steps `inside`."""
        steps = self._steps
        test = self._test
        has_start = any(step.kind is StepKind.START for step in inside)
        if self._owner:
            steps.add(_OWNER_SEEN[not self._owner.is_equal], node=self._owner.node)
        if test and not test.means_online and (test.is_exact or has_start):
            test.add_to(steps, StepKind.SEEN_ONLINE)
        elif test and test.means_online:
            test.add_to(steps, StepKind.STOP)
        elif lists_cluster_objects(self._condition, self._evaluator):
            # The change is skipped only if it is not needed.
            needless = {StepKind.ADD_CHECKPOINT} if is_negated(self._condition) else REMOVALS
            steps.extend(step for step in inside if step.kind in needless)
        elif is_dry_run_test(self._condition, script_text):
            steps.control(StepKind.JUMP, END)  # It is false in a dry run, which changes nothing.


def always_leaves(block: Node, evaluator: PartialEvaluator) -> bool:
    """Return whether a block has a statement such as `return` that no condition can skip."""
    for part in flattened(block, ("statement_list", "pipeline", "pipeline_chain")):
        writes_error = part.type == "command" and name_of(part) == "write-error"
        if part.type == "flow_control_statement" or (
            writes_error and stops_script(part, evaluator)
        ):
            return True
    return False


def stops_script(command: Node, evaluator: PartialEvaluator) -> bool:
    """Return whether a command is told to end the script at an error."""
    bound = evaluator.arguments(command, ())
    action = bound.get("erroraction") or bound.get("ea")
    return action is not None and written_as(action) == "stop"


def throw_may_go_on(script: Script) -> bool:
    """Return whether a `trap` or a preference may let the script continue after a `throw`."""
    has_trap = any(node.type == "trap_statement" for node in script.nodes)
    return has_trap or bool(_THROW_GOES_ON.search(script.text))
