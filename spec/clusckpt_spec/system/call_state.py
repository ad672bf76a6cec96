"""The state of the `calls` system."""

from dataclasses import dataclass

from z3 import And, Implies, Not

from clusckpt_spec.system.symbols import Role, Symbol, Symbols, symbol
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class CallState(Symbols):
    """The calls in progress between the Cluster service and resource DLLs."""

    runs: Symbol = symbol(
        Role.PROPER, "resource -> bool", "runs(r): the DLL of r is inside one of its entry points"
    )
    request: Symbol = symbol(
        Role.PROPER,
        "resource resource -> bool",
        "request(r, x): the DLL of r has issued a control code for x and waits for the result",
    )
    checkpoint_code: Symbol = symbol(
        Role.PROPER, "resource -> bool", "checkpoint_code(r): r last issued a checkpoint code"
    )
    passed: Symbol = symbol(
        Role.PROPER,
        "resource resource -> bool",
        "passed(r, x): the code issued by r was forwarded to the DLL of x and has not returned",
    )


def answerable(s: CallState, resource: Term, target: Term) -> Term:
    """The control code that `resource` issued for `target` can return now."""
    free = Implies(s.passed(resource, target), Not(s.runs(target)))
    return And(s.request(resource, target), free)
