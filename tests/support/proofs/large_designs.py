"""Compare a Z3 query with `review` on random designs. As a script, print the CPU times."""

import random
import tempfile
import time
from pathlib import Path

import clusckpt
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import load_queries
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.samples import TEST_DATA

SHOP = TEST_DATA / "queries/shop"
(NO_SHARED_KEY,) = load_queries(SHOP / "t5_no_shared_key_on_a_node.py")


def random_design(seed, resources, nodes):
    """Two resources have equal or nested roots. Their possible owners decide if they collide."""
    rng = random.Random(seed)  # noqa: S311 - seeded test data
    names = tuple(f"N{n}" for n in range(nodes))
    hosts = {
        f"G{n}": tuple(rng.sample(names, rng.randint(1, 2))) for n in range(resources // 2 + 1)
    }
    roots = [f"Software\\App{n}" for n in range(resources)]
    first, second = rng.sample(range(resources), 2)
    roots[first] = roots[second] + rng.choice(["", "\\Sub"])
    members = (
        Resource(
            f"R{n}", g, possible_owners=hosts[g], registry_checkpoints=(RegistryCheckpoint(root),)
        )
        for n, root in enumerate(roots)
        for g in [rng.choice([*hosts])]
    )
    groups = tuple(Group(name, owners[0]) for name, owners in hosts.items())
    return Cluster(CLUSTER_FORMAT, names, groups, tuple(members))


def verdicts(folder, cluster):
    """Return the verdict of the query, and the one that `review` implies."""
    path = Path(folder, "design.yaml")
    path.write_text(dump_cluster(cluster), "utf-8")
    # A finding that needs other possible owners is not a collision.
    is_free = f"{len(cluster.resources)} resources without key collision" in str(
        clusckpt.review(cluster)
    )
    expected = "proved" if is_free else "violated"
    return check_invariant(NO_SHARED_KEY, design=path).verdict.value, expected


if __name__ == "__main__":
    for number, size in enumerate([*((n, 4) for n in range(5, 31, 2)), *[(100, 8)] * 5]):
        with tempfile.TemporaryDirectory() as name:
            began, found = time.process_time(), verdicts(name, random_design(number, *size))
        print(*size, *found, f"{time.process_time() - began:.1f} s", flush=True)  # noqa: T201
