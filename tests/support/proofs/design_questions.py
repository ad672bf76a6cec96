"""Ask a reviewer's questions about random designs, and compare with answers computed directly.

`python -m tests.support.proofs.design_questions FIRST_SEED COUNT` asks 15 queries about each of
COUNT designs. The direct answers use neither Z3 nor any code of clusckpt. Each proof is also
compared with a random run of `WholeDesign`.
"""
# ruff: noqa: T201

import json
import sys
import time
from collections import Counter
from itertools import permutations
from pathlib import Path
from random import Random
from statistics import median
from tempfile import TemporaryDirectory

from z3 import And, Implies, Not

from clusckpt_model.names import fold
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import (
    ONLINE,
    for_all,
    invariant,
    reachable,
    step_property,
    there_exists,
)
from clusckpt_proofs.queries.design import folded_path, load_design
from clusckpt_proofs.queries.design_runs import violating_elements
from clusckpt_proofs.queries.names import names_in
from clusckpt_proofs.queries.query import as_query
from clusckpt_proofs.queries.whole_design import WholeDesign
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declare, unbounded

_USUAL = {"move", "begin_online", "restore", "complete_online", "begin_offline", "complete_offline"}
DATA = {"other": "resource", "p": "key", "k": "key"}


def random_design(seed):
    """Return a cluster of 2 to 40 resources. Some have pinned groups, and some share keys."""
    rng = Random(seed)  # noqa: S311 - repeatable
    nodes = [f"N{number}" for number in range(1, rng.randint(3, 6))]
    usable = nodes[: -1 if nodes[2:] and rng.random() < 0.5 else None]
    size, pinned = rng.choice([rng.randint(2, 8), rng.randint(9, 40)]), rng.choice([0, 0.25])
    groups, resources = [], []
    while len(resources) < size:
        hosts = rng.sample(usable, 1 if rng.random() < pinned else 2)
        groups.append({"name": f"G{len(groups)}", "owner": rng.choice(hosts)})
        for position in range(min(rng.choice([1, 1, 2, 3]), size - len(resources))):
            name = f"R{len(resources)}"
            resource = {"name": name, "group": groups[-1]["name"], "registry_checkpoints": []}
            # The first member limits the group, as a disk does.
            resource["possible_owners"] = rng.choice([hosts, nodes]) if position else hosts
            if position and rng.random() < 0.5:
                resource["dependencies"] = [resources[-1]["name"]]
            for number in range(rng.choice([0, 1, 1, 1, 2, 3])):
                key = f"Software\\Apps\\{name}" + ["", "Tools", "\\Cache"][number]
                view = {"view": "32"} if rng.random() < 0.2 else {}
                resource["registry_checkpoints"].append({"key": key, **view})
            if rng.random() < 0.15:
                resource["crypto_checkpoints"] = [f"1\\Provider\\Box{rng.randint(0, 3)}"]
            resources.append(resource)
    for number in range(rng.choice([0, 1, 1, 2, 3])):
        key, view = f"Software\\Shared{number}", rng.choice([{}, {}, {"view": "32"}])
        first, second = rng.sample(resources, 2)
        first["registry_checkpoints"].append({"key": key, **view})
        spelling = rng.choice([key, key.upper(), f"{key}\\Sub"])
        second["registry_checkpoints"].append({"key": spelling, **rng.choice([view] * 4 + [{}])})
    return {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": groups,
        "resources": resources,
    }


def hosts_of(design):
    resources = design["resources"]
    return {
        resource["name"]: set.intersection(
            *(
                {*mate["possible_owners"]}
                for mate in resources
                if mate["group"] == resource["group"]
            )
        )
        for resource in resources
    }


def pairs(design, field, overlap):
    """Return the ordered pairs of resources that can meet and have overlapping checkpoints."""
    hosts = hosts_of(design)
    return [
        (first["name"], second["name"])
        for first in design["resources"]
        for second in design["resources"]
        if first is not second and hosts[first["name"]] & hosts[second["name"]]
        if any(overlap(a, b) for a in first.get(field, ()) for b in second.get(field, ()))
    ]


def keys_overlap(first, second):
    one, other = (f"{entry.get('view')} {entry['key'].lower()}\\" for entry in (first, second))
    return one.startswith(other) or other.startswith(one)


def own_data(s, r, other, p, k):
    covered = And(s.online(r), s.checkpoint(r, p), s.under(p, k), other != r)
    return Implies(covered, Not(s.origin(s.owner(r), k, other)))


def claims(design, seed):
    """Return, by name, the formula of each claim, its variables, and whether it is true."""
    rng, hosts = Random(seed), hosts_of(design)  # noqa: S311 - repeatable
    collisions = pairs(design, "registry_checkpoints", keys_overlap)
    colliding = sorted({name for name, _ in collisions})
    node, (a, b) = design["nodes"][-1], rng.sample(sorted(hosts), 2)
    first, second = rng.choice(collisions or [(a, b)])
    chosen = rng.choice(rng.choice([colliding or [a], sorted(hosts)]))
    return {
        "retire": (
            lambda s, r: Implies(s.online(r), s.owner(r) != node),
            {"r": "resource"},
            not any(node in nodes for nodes in hosts.values()),
        ),
        "second node": (
            lambda s, r: there_exists(lambda n: And(n != s.owner(r), s.possible(r, n)), n="node"),
            {"r": "resource"},
            all(len(nodes) > 1 for nodes in hosts.values()),
        ),
        "never meet": (
            lambda s: Not(And(s.online(a), s.online(b), s.owner(a) == s.owner(b))),
            {},
            not hosts[a] & hosts[b],
        ),
        "only this pair": (
            lambda s, r, **rest: Implies(And(r != first, r != second), own_data(s, r, **rest)),
            {"r": "resource", **DATA},
            {*colliding} <= {first, second},
        ),
        "keeps its data": (
            lambda s, **rest: own_data(s, chosen, **rest),
            DATA,
            chosen not in colliding,
        ),
    }


def queries(design, seed):
    """Yield the name of each claim and of its opposite, with the query and the right verdict."""
    for name, (formula, variables, is_true) in claims(design, seed).items():
        yield name, invariant(formula, **variables), "proved" if is_true else "violated"
        opposite = reachable(lambda s, f=formula, **rest: Not(f(s, **rest)), **variables)
        yield f"not {name}", opposite, "unreachable" if is_true else "reachable"
    yield from group_queries(design, seed)


def group_queries(design, seed):
    """Yield the same for step properties about owners, and for many resources online."""
    rng, hosts = Random(seed), hosts_of(design)  # noqa: S311 - repeatable
    group = {resource["name"]: resource["group"] for resource in design["resources"]}
    every = [*permutations(sorted(group), 2)]
    mates = [pair for pair in every if group[pair[0]] == group[pair[1]]]
    (a, b), (c, d) = rng.choice(mates or every), rng.choice(rng.choice([mates or every, every]))
    node = rng.choice(sorted(hosts[a]))

    def moves(s, t, r):
        return t.owner(r) != s.owner(r)

    for name, formula, is_true in (
        (
            "stays behind",
            lambda s, t: Implies(moves(s, t, a), Not(moves(s, t, b))),
            group[a] != group[b] or len(hosts[a]) == 1,
        ),
        (
            "moves along",
            lambda s, t: Implies(moves(s, t, c), moves(s, t, d)),
            group[c] == group[d] or len(hosts[c]) == 1,
        ),
        (
            "moves stopped",
            lambda s, t: Implies(moves(s, t, c), Not(s.online(d))),
            group[c] == group[d] or len(hosts[c]) == 1,
        ),
    ):
        yield name, step_property(formula), "proved" if is_true else "violated"
    yield (
        "all online",
        reachable(lambda s: for_all(lambda r: s.status(r) == ONLINE, r="resource")),
        "reachable",
    )
    yield (
        "all on one node",
        reachable(lambda s: for_all(lambda r: And(s.online(r), s.owner(r) == node), r="resource")),
        "reachable" if all(node in nodes for nodes in hosts.values()) else "unreachable",
    )


def is_refuted_by_a_run(path, query, seed):
    """Return whether a random run of the whole design violates a query."""
    rng, design = Random(seed), load_design(path)  # noqa: S311 - repeatable
    whole = WholeDesign(design.cluster, WINDOWS_OBSERVED, (), {})
    query = as_query(query)
    formula = query.formula(declare(State, unbounded(), WINDOWS_OBSERVED))
    named = {fold(name) for name in design.named(names_in(formula), "resource")}
    chosen = [m for m in design.members if fold(m.name) in named] or rng.sample(design.members, 2)
    members = [m for m in design.members if m.group in {other.group for other in chosen}]
    elements = {
        "node": [*map(fold, design.nodes)],
        "resource": [fold(member.name) for member in members],
        "key": [folded_path(root) for m in members for root in m.roots] or [("SOFTWARE",)],
        "data": range(5),
    }
    actions = CHECKPOINTS.actions_under(WINDOWS_OBSERVED)
    weights = [8 if action.name in _USUAL else 1 for action in actions]
    for action in rng.choices(actions, weights, k=150):
        arguments = [rng.choice(elements[sort]) for _, sort in action.parameters]
        is_taken = whole.take(action.name, *arguments)
        if is_taken and action.name in {"move", "failover"}:
            group = design.by_name[arguments[0]].group
            for mate in (fold(m.name) for m in members if m.group == group):
                if mate != arguments[0]:
                    whole.take(action.name, mate, arguments[1])
        if is_taken and violating_elements(design, whole, query, formula, elements) is not None:
            return True
    return False


def ask(folder, seed, source=queries):
    """Yield the name of each query about one design, the right verdict, and the result."""
    design, path = random_design(seed), Path(folder, f"design-{seed}.json")
    path.write_text(json.dumps(design), "utf-8")
    for name, query, expected in source(design, seed):
        result = check_invariant(query, design=path)
        if result.verdict in {"proved", "unreachable"} and is_refuted_by_a_run(path, query, seed):
            yield name, "refuted by a run", result
        else:
            yield name, expected, result


def main(first, count):
    """Print each answer, then the counts and the CPU times. Return whether any answer is wrong."""
    counts, times = Counter(), []
    with TemporaryDirectory() as folder:
        for seed in range(first, first + count):
            began = time.process_time()
            for name, expected, result in ask(folder, seed):
                times.append(time.process_time() - began)
                is_right = result.verdict == expected
                kind = "right" if is_right else "undecided" if result.status == 3 else "WRONG"
                counts[kind] += 1
                trace = "no trace" * bool(result.counterexample and not result.trace)
                print(seed, name, expected, kind, f"{times[-1]:.1f}", trace, sep=", ", flush=True)
                began = time.process_time()
    print(dict(counts), f"median {median(times):.1f} s, maximum {max(times):.1f} s")
    return "WRONG" in counts


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
