"""The events of a step of the `containers` system, and the event that each action is."""

from dataclasses import dataclass

from z3 import And

from clusckpt_spec.system.containers.state import ContainerState
from clusckpt_spec.system.symbols import Role, Symbol, Symbols, declare, symbol
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class ContainerEvent(Symbols):
    """What happens to a key container in one step."""

    generates: Symbol = symbol(
        Role.EVENT,
        "node key -> bool",
        "generates(n, p): a process generates keys in container p on node n",
    )
    imports: Symbol = symbol(
        Role.EVENT,
        "resource key node -> bool",
        "imports(r, p, n): the copy of container p of r is restored or replicated to node n",
    )
    import_fails: Symbol = symbol(
        Role.EVENT,
        "resource key -> bool",
        "import_fails(r, p): the restore of container p of r fails",
    )
    unlists: Symbol = symbol(
        Role.EVENT,
        "resource key -> bool",
        "unlists(r, p): an administrator removes the crypto checkpoint p of r, or deletes r",
    )
    stops_in_order: Symbol = symbol(
        Role.EVENT, "resource -> bool", "stops_in_order(r): the Offline entry point of r completes"
    )
    terminates: Symbol = symbol(
        Role.EVENT, "resource -> bool", "terminates(r): the Terminate entry point of r runs"
    )
    fails: Symbol = symbol(Role.EVENT, "resource -> bool", "fails(r): a fault makes r fail")
    crashes: Symbol = symbol(Role.EVENT, "node -> bool", "crashes(n): node n crashes")


def container_event(s: ContainerState) -> ContainerEvent:
    """Return the symbols for the event of a step from `s`."""
    return declare(ContainerEvent, s.sorts, s.reading)


def container_definitions(action: str, s: ContainerState, *given: Term) -> dict[str, Symbol]:
    """Return the event symbols that are not false in a step of the named action."""

    def named(*elements: Term) -> Term:
        """The elements are the arguments of the action, or the first ones."""
        return And(*(left == right for left, right in zip(elements, given, strict=False)))

    events: dict[str, dict[str, Symbol]] = {
        "generate_keys": {"generates": named},
        "restore_container": {"imports": lambda r, p, n: And(named(r, p), n == s.host(r))},
        "replicate_container": {"imports": named},
        "fail_container_restore": {"import_fails": named},
        "remove_crypto_checkpoint": {"unlists": named},
        "delete_resource": {"unlists": lambda r, _: named(r)},
        "run_offline": {"stops_in_order": named},
        "run_terminate": {"terminates": named},
        "fail_resource": {"fails": named},
        "stop_node": {"crashes": named},
    }
    return events.get(action, {})
