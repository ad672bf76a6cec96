"""The lines in which a pass lists Microsoft's seven rules, and key containers, as tested or not."""

from collections.abc import Collection, Mapping
from typing import Final

from clusckpt.reporting.seven_rules import RULE_7_NOTE, SUBJECTS
from clusckpt.testkit.systems.copier import Copier
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.register import RuleID

FEATURE_OF_RULE: Final = {
    RuleID.DELETED_WITH_RESOURCE: "deletion",
    RuleID.IN_BACKUP: "backups",
    RuleID.CRYPTO_CONTAINERS: "containers",
}

_NO_DLL: Final = "this needs an adapter, because a class has no resource DLL"
LATE_RESTORE: Final = "not seen: a restore that comes after the start, but before online() returns"


def class_needs(system: object) -> dict[RuleID, str]:
    """Return what a Python class lacks for each rule that no run can test on it."""
    if not isinstance(system, ObjectSystem):
        return {}
    missing = {rule: name for rule, name in FEATURE_OF_RULE.items() if name not in system.declared}
    if issubclass(system.kind, Copier):  # Its state is private, so it cannot add the methods.
        need = "a Copier only copies trees; this needs a class for a whole cluster, or an adapter"
    else:
        names = ", ".join(f'"{name}"' for name in missing.values())
        need = f"this needs {names} in the class attribute checkpoint_features"
    needs = dict.fromkeys(missing, need)
    if "containers" in system.declared - system.features:
        needs[RuleID.CRYPTO_CONTAINERS] = "this needs a cluster that starts without key containers"
    needs[RuleID.NOT_PASSED_TO_DLL] = _NO_DLL
    return needs


def tested_lines(tested: Collection[str], reasons: Mapping[str, str]) -> list[str]:
    """Return a line with the tested subjects, and a line for each reason why others were not."""
    done = [name for rule, name in SUBJECTS.items() if rule in tested]
    by_reason: dict[str, list[str]] = {}
    for rule, name in SUBJECTS.items():
        if rule not in tested:
            by_reason.setdefault(reasons.get(rule) or "no reason is recorded", []).append(name)
    is_class = reasons.get(RuleID.NOT_PASSED_TO_DLL) == _NO_DLL
    return [
        f"Microsoft's rules tested: {', '.join(done) or 'none'}",
        *([RULE_7_NOTE] if RuleID.NOT_PASSED_TO_DLL in tested else []),
        *(f"not tested: {', '.join(names)}: {reason}" for reason, names in by_reason.items()),
        *([LATE_RESTORE] if is_class else []),
    ]
