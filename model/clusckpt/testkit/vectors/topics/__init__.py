"""The subjects: what each file of vectors is about, and the scripts of its cases."""

from clusckpt.testkit.vectors.script import Subject
from clusckpt.testkit.vectors.topics.codes import CODES
from clusckpt.testkit.vectors.topics.containers import CONTAINERS
from clusckpt.testkit.vectors.topics.copies import CAPTURE, RESTORE
from clusckpt.testkit.vectors.topics.database import BACKUP, DELETION
from clusckpt.testkit.vectors.topics.failures import FAILURES
from clusckpt.testkit.vectors.topics.lifecycle import INSTANCES, LIFE
from clusckpt.testkit.vectors.topics.steps import STEPWISE

SUBJECTS: tuple[Subject, ...] = (
    CAPTURE,
    RESTORE,
    CODES,
    CONTAINERS,
    DELETION,
    INSTANCES,
    LIFE,
    BACKUP,
    FAILURES,
    STEPWISE,
)
"""Every subject, in the order of the manifest."""

__all__ = ["SUBJECTS"]
