"""The topics of the test vectors. Each defines the scripts of one file; start with `common`."""

from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics.codes import CODES
from clusckpt.testkit.vectors.topics.containers import CONTAINERS
from clusckpt.testkit.vectors.topics.copies import CAPTURE, RESTORE
from clusckpt.testkit.vectors.topics.database import BACKUP, DELETION
from clusckpt.testkit.vectors.topics.failures import FAILURES
from clusckpt.testkit.vectors.topics.lifecycle import INSTANCES, LIFE
from clusckpt.testkit.vectors.topics.steps import STEPWISE

TOPICS: tuple[Topic, ...] = (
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
"""All topics, in manifest order."""

__all__ = ["TOPICS"]
