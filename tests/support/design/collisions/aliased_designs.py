"""Small random designs whose checkpoints name one key or container in different ways."""

import random

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

NODES = ("N1", "N2", "N3")
FAMILIES = (
    (
        r"Software\Wow6432Node\Classes\CLSID\X",
        r"software\classes\wow6432node\clsid\x",
        r"Software\Classes\CLSID\X",
        r"Software\Classes\Wow6432Node\CLSID\X\Sub",
        r"Software\Wow6432Node\Classes",
        r"Software\Wow6432Node",
        r"Software\Classes",
    ),
    (
        r"Software\Classes\AppId\X",
        r"Software\Classes\Wow6432Node\AppId\X",
        r"Software\Wow6432Node\Classes\AppID\X\Sub",
        r"Software\Wow6432Node\Classes",
        r"Software\Classes\Wow6432Node",
    ),
    (r"Software\App", r"SOFTWARE\APP\Sub", r"Software\Wow6432Node\App", r"Software\Policies\App"),
    (r"System\CurrentControlSet\App", r"System\ControlSet001\App\Sub", r"System\ControlSet002\App"),
)
CONTAINERS = (r"1\\Box", r"1\Microsoft Strong Cryptographic Provider\BOX", r"24\\Box")


def aliased_design(seed):
    """Return a complete design. Some groups have a disk, two applications, or no known owner."""
    rng = random.Random(seed)  # noqa: S311 - reproducible test data
    keys, resources, groups = rng.choice(FAMILIES), [], {}
    for name in "ABC"[: rng.randint(2, 3)]:
        group = rng.choice((name, name, name, "A"))
        home = groups.setdefault(group, rng.choice(NODES))
        own, disk_owners = (tuple({home: 0, **dict.fromkeys(rng.sample(NODES, 2))}) for _ in "12")
        disks = [Resource(f"Disk{name}", group, possible_owners=disk_owners)] * rng.randint(0, 1)
        roots = tuple(
            RegistryCheckpoint(key, rng.choice(("native", "native", "32", "64")))
            for key in rng.sample(keys, rng.choice((1, 1, 2)))
        )
        application = Resource(
            name,
            group,
            possible_owners=rng.choice((own, own, (home,))),
            dependencies=tuple(disk.name for disk in disks),
            registry_checkpoints=roots,
            crypto_checkpoints=tuple(rng.sample(CONTAINERS, rng.choice((0, 0, 1)))),
        )
        resources += [application, *disks]
    placed = tuple(Group(name, rng.choice((home, home, None))) for name, home in groups.items())
    platform = rng.choice(("x64", "x64", "x64", "x86"))
    return Cluster(CLUSTER_FORMAT, NODES, placed, tuple(resources), platform=platform)
