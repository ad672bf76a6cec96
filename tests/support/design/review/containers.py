"""Key containers of a true cluster, each with what the files show of it.

Nothing here imports the review's analysis.
"""

from typing import NamedTuple

STRONG = "Microsoft Strong Cryptographic Provider"
ENHANCED = "Microsoft Enhanced Cryptographic Provider v1.0"
DSS = "Microsoft Base DSS Cryptographic Provider"
DEFAULTS = {1: STRONG, 3: DSS}
PROVIDERS = [*DEFAULTS.items(), (1, ENHANCED), (1, "Acme CSP"), (24, "Acme CSP"), (3, "Other CSP")]


class Container(NamedTuple):
    """`hidden` is the part that the files leave out: "type", "provider" or neither."""

    type: int
    provider: str
    name: str
    hidden: str = ""

    @property
    def columns(self):
        """The Name, Type and Key that Get-ClusterCheckpoint prints."""
        provider = "" if self.hidden == "provider" else self.provider
        return provider, "" if self.hidden == "type" else str(self.type), self.name

    def __str__(self):
        provider, number, name = self.columns
        return f"{number or 0}\\{provider}\\{name}"


def random_container(random):
    """Return a container that often has the name or the provider of another."""
    number, provider = random.choice([*PROVIDERS, (1, "Acme CSP")])
    hidden = ["", "type", *(["provider"] * 2 if DEFAULTS.get(number) == provider else [])]
    return Container(
        number, provider, random.choice(["Seal", "SEAL", "Sign"]), random.choice(hidden)
    )


def storage(key):
    """Return where a registry key or a container is. Windows' RSA providers share one folder."""
    if isinstance(key, str):
        return key
    return STRONG if key.provider == ENHANCED else key.provider, key.name.upper()


def possible_storage(key):
    """Return every place that the files allow. A node can make any provider a type's default."""
    if isinstance(key, str):
        return {key}
    types = DEFAULTS if key.hidden == "type" else [key.type]
    return {storage(key), *((number, key.name.upper()) for number in types)}


def may_be_one(first, second):
    """Return whether the files cannot show that two keys or containers are different."""
    has_default = any(getattr(key, "hidden", "") == "provider" for key in (first, second))
    if has_default:
        return bool(possible_storage(first) & possible_storage(second))
    return storage(first) == storage(second)


def addition(resource, key):
    """Return the command that adds a checkpoint. It always states the type of a container."""
    command = f"Add-ClusterCheckpoint -ResourceName {resource}"
    if isinstance(key, str):
        return f"{command} -RegistryCheckpoint '{key}'"
    named = "" if key.hidden == "provider" else f" -CryptoCheckpointName '{key.provider}'"
    return f"{command}{named} -CryptoCheckpointType {key.type} -CryptoCheckpointKey {key.name}"


def removal(random, resource, container):
    """Return one of the commands that remove the only container of a provider."""
    provider = f"'{container.provider}'"
    selected = f"-ResourceName {resource} -CryptoCheckpoint"
    piped = f"Get-ClusterCheckpoint {selected} | Where-Object Name -eq {provider}"
    return random.choice(
        [
            f"Remove-ClusterCheckpoint {selected} -CheckpointName {provider} -Force",
            f"{piped} | Remove-ClusterCheckpoint -Force",
        ]
    )
