"""An obligation that no solver decides within 0.1 seconds, and solvers that give up on demand."""

import z3

from clusckpt_proofs.proving.obligation import Kind, Obligation
from clusckpt_proofs.proving.unbounded import proof
from clusckpt_spec.register import RuleID


def undecided(name: str = "mscs-page/checkpoints/step/undecided/restore") -> Obligation:
    """Return Fermat's Last Theorem for cubes as an obligation with the given name."""
    x, y, z = z3.Ints("x y z")
    terms = [x > 0, y > 0, z > 0, x * x * x + y * y * y == z * z * z]
    return proof(name, Kind.STEP, (RuleID.CAPTURE_ONLINE,), lambda: terms)


def script_solvers(monkeypatch, gives_up):
    """Let a check return unknown if `gives_up` is true of its number, which counts from 0.

    Return a list that receives the solver of each check.
    """
    checked = []
    real_check = z3.Solver.check

    def check(solver):
        number = len(checked)
        checked.append(solver)
        return z3.unknown if gives_up(number) else real_check(solver)

    monkeypatch.setattr(z3.Solver, "check", check)
    return checked
