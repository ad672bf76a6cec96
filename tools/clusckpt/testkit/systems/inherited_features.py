"""What generated tests may assume of a subclass of `ReferenceCluster` that declares no features.

Such a class inherits every feature, although its own code may handle only the resources and calls
that its author had in mind.
"""

from collections.abc import Iterable
from traceback import walk_tb
from typing import Final

from clusckpt.testkit.systems.methods import FEATURE_OF, inherits_features, method_of, own_names
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, CreateClusterResource

_OUR_PACKAGES: Final = ("clusckpt.", "clusckpt_model.")


def is_unexpected_creation(event: AnyEvent, target: object, cluster: Cluster) -> bool:
    """Return whether an event creates a resource under a name that an object may not expect.

    A class that mentions no feature may keep data for each resource of its initial cluster.
    """
    if not isinstance(event, CreateClusterResource) or not inherits_features(target):
        return False
    is_known = any(fold(resource.name) == fold(event.resource) for resource in cluster.resources)
    return not is_known and own_names(target).isdisjoint(FEATURE_OF)


def inherited_feature_advice(
    error: BaseException, target: object, calls: Iterable[AnyEvent]
) -> str:
    """Return how to turn inherited features off, if one may have made the class's code raise."""
    if not inherits_features(target):
        return ""
    own_methods = [
        frame.f_code.co_name
        for frame, _ in walk_tb(error.__traceback__)
        if not frame.f_globals.get("__name__", "").startswith(_OUR_PACKAGES)
        if any(value is target for value in frame.f_locals.values())
    ]
    # An observation, such as `checkpoints`, is no call. It counts only if it raised the error.
    methods = (*map(method_of, calls), *own_methods)
    used = sorted({FEATURE_OF[name] for name in methods if name in FEATURE_OF})
    if not own_methods or not used:
        return ""
    return (
        f"the program used features that {type(target).__name__} inherits from ReferenceCluster "
        f"({', '.join(used)}); the class attribute `checkpoint_features = ()` turns them off"
    )
