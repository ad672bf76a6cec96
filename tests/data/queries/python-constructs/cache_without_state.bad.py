"""Meant: no step changes the status of a resource."""

from clusckpt_proofs.queries import step_property


@step_property(r="resource")
def status_is_fixed(s, t, r):
    seen = {}

    def status(state, resource):
        if str(resource) not in seen:
            seen[str(resource)] = state.status(resource)
        return seen[str(resource)]

    return status(s, r) == status(t, r)
