"""The names by which a report lists Microsoft's seven rules, and key containers."""

from typing import Final

from clusckpt_spec.register import RuleID

SUBJECTS: Final = {
    RuleID.CAPTURE_ONLINE: "capture (rule 1)",
    RuleID.OFFLINE_OVERWRITTEN: "offline change (rule 2)",
    RuleID.RESTORE_BEFORE_ONLINE: "restore (rule 3)",
    RuleID.DELETED_WITH_RESOURCE: "deletion (rule 4)",
    RuleID.IN_BACKUP: "backup (rule 5)",
    RuleID.INSTANCES: "shared key (rule 6)",
    RuleID.NOT_PASSED_TO_DLL: "control codes (rule 7)",
    RuleID.CRYPTO_CONTAINERS: "key containers",
}

RULE_7_NOTE: Final = (
    "rule 7 was tested only through the resource's state: it stayed online after a control code"
)
