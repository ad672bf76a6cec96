"""For each of three statuses, a stored root of a resource with that status is listed."""

from z3 import And, Implies

from clusckpt_proofs.queries import FAILED, OFFLINE, ONLINE, invariant


def make_query(label, status):
    def query(s, r, p):
        return Implies(And(s.status(r) == status, s.stored(r, p)), s.checkpoint(r, p))

    query.__name__ = f"{label}_lists_its_stored_roots"
    return invariant(r="resource", p="key")(query)


for label, status in {"online": ONLINE, "offline": OFFLINE, "failed": FAILED}.items():
    globals()[f"{label}_lists_its_stored_roots"] = make_query(label, status)
