r"""Parse key container names (`Type\Name\Key`) and decide which names mean the same container.

The provider name is optional: `1\\MyKey` uses the default provider of type 1
(MsCS/clusctl-resource-add-crypto-checkpoint). A container in a default provider therefore has two
names. They still count as two checkpoints under readings that compare the strings as given (A20).
CryptSetProvider can change a machine's default provider; the model assumes that every node uses the
documented default.
"""

from dataclasses import dataclass

from clusckpt_model.names import SEPARATOR, Folded, fold

MAX_PROVIDER_TYPE = 2**32 - 1
"""A provider type is an unsigned 32-bit number."""

TYPE_NOT_SHOWN = 0
"""The placeholder for lists that omit the provider type. No provider has type 0 (wincrypt.h)."""

DEFAULT_PROVIDERS = {
    1: "Microsoft Strong Cryptographic Provider",
    3: "Microsoft Base DSS Cryptographic Provider",
    12: "Microsoft RSA SChannel Cryptographic Provider",
    13: "Microsoft Enhanced DSS and Diffie-Hellman Cryptographic Provider",
    18: "Microsoft DH SChannel Cryptographic Provider",
    24: "Microsoft Enhanced RSA and AES Cryptographic Provider",
}
"""The default provider of the types PROV_RSA_FULL, DSS, RSA_SCHANNEL, DSS_DH, DH_SCHANNEL, RSA_AES.

Source: win32 SecCrypto, "Microsoft Cryptographic Service Providers" and the page of each provider.
The default for type 1 is documented there. Type 13 has two Microsoft providers; this table uses
the default of current systems. Each other type has only one.
"""


class InvalidContainer(ValueError):
    r"""A string does not have the form `Type\Name\Key`."""


@dataclass(frozen=True, slots=True)
class ContainerName:
    """The provider type, provider name (empty for the default) and name of a key container."""

    type: int
    provider: str
    key: str

    @property
    def canonical(self) -> ContainerName:
        """The shortest equivalent name, which omits the provider if it is the default."""
        default = DEFAULT_PROVIDERS.get(self.type)
        if default is None or fold(self.provider) != fold(default):
            return self
        return ContainerName(self.type, "", self.key)

    def __str__(self) -> str:
        return SEPARATOR.join((str(self.type), self.provider, self.key))


def parse_container(given: str, *, key_with_backslash: bool = True) -> ContainerName:
    r"""Parse `Type\Name\Key`.

    Args:
        given: the string, with a decimal type and an optional provider name.
        key_with_backslash: whether `Key` may contain backslashes (A21).

    Raises:
        InvalidContainer: if the string has any other form (CKPT-ADD-CRYPTO).

    >>> parse_container(r"1\\MyKey")
    ContainerName(type=1, provider='', key='MyKey')
    """
    number, _, rest = given.partition(SEPARATOR)
    provider, _, key = rest.partition(SEPARATOR)
    allowed = key_with_backslash or SEPARATOR not in key
    if not key or "\0" in given or not allowed or not _is_provider_type(number):
        message = (
            f"{given!r} is not a key container: it must be Type\\Name\\Key with a decimal "
            f"provider type of at most {MAX_PROVIDER_TYPE}; Name may be empty"
        )
        raise InvalidContainer(message)
    return ContainerName(int(number), provider, key)


def container_id(given: str) -> Folded:
    r"""Return an ID that is equal for all names of the same container.

    A malformed name is its own ID, ignoring case.

    >>> print(container_id(r"1\Microsoft Strong Cryptographic Provider\MyKey"))
    1\\MYKEY
    """
    try:
        return fold(str(parse_container(given).canonical))
    except InvalidContainer:
        return fold(given)


def _is_provider_type(number: str) -> bool:
    digits = number.isascii() and number.isdigit()
    shortest = number.lstrip("0") or "0"
    return (
        digits
        and len(shortest) <= len(str(MAX_PROVIDER_TYPE))
        and int(shortest) <= MAX_PROVIDER_TYPE
    )
