"""A question for `--design`: does my setting survive?"""

from z3 import And, Implies

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key", k="key")
def keeps_its_settings(s, r, p, k):
    """Each key of an online resource has that resource's own latest data."""
    covered = And(s.online(r), s.checkpoint(r, p), s.exists(s.owner(r), p), s.under(p, k))
    return Implies(covered, s.registry(s.owner(r), k) == s.mine(r, p, k))
