"""Registry links in the analysis of a design. `clusckpt.files.keys.registry_links` defines them."""

from clusckpt.files.keys.registry_links import class_keys, spelled_as
from clusckpt_model.names import parse_path
from clusckpt_model.registry import canonical
from clusckpt_spec.formats.cluster import Cluster


def as_listed(key: str, cluster: Cluster) -> str:
    """Return a key in the spelling of a checkpoint that covers it through a link, if any."""
    resources = cluster.resources if cluster.platform == "x64" else ()
    entries = (*class_keys(resource) for resource in resources)
    return spelled_as(key, (canonical(parse_path(entry.key), entry.view) for entry in entries))
