"""Resources for the designs of the repair tests."""

from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource, View


def resource(name: str, *keys: str | tuple[str, View], crypto: tuple[str, ...] = ()) -> Resource:
    """A resource in a group of its own on both nodes."""
    roots = tuple(
        RegistryCheckpoint(key) if isinstance(key, str) else RegistryCheckpoint(*key)
        for key in keys
    )
    return Resource(
        name,
        f"G{name}",
        possible_owners=("N1", "N2"),
        registry_checkpoints=roots,
        crypto_checkpoints=crypto,
    )
