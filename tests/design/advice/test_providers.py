"""One container name under two RSA providers of Windows is a warning where the resources meet."""

import pytest

from clusckpt.design.advice import places_of_advice
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from tests.support.importers.reviews import review
from tests.support.samples import TEST_DATA

SAMPLE = TEST_DATA / "designs/built-in-resources/two-rsa-providers.yaml"
BOTH = ("N1", "N2")
STRONG = r"1\Microsoft Strong Cryptographic Provider\Seal"
ENHANCED = r"1\Microsoft Enhanced Cryptographic Provider v1.0\Seal"


def service(name, *containers, owners=BOTH, group=""):
    return Resource(name, group or name, possible_owners=owners, crypto_checkpoints=containers)


def warned(*resources):
    groups = tuple(map(Group, dict.fromkeys(resource.group for resource in resources)))
    places = places_of_advice(Cluster("clusckpt-cluster/1", BOTH, groups, resources))
    return "".join(sorted(place.resource.name for place in places.get("shared-key-file", ())))


def test_sample_is_undecided_with_a_warning_that_cites_its_sources():
    status, text, _ = review(SAMPLE)

    assert status == 3
    assert "(IdentityModel RSA proxy; Key Storage and Retrieval;" in " ".join(text.split())


@pytest.mark.parametrize(
    ("container", "expected"),
    [
        (STRONG, "AB"),
        (STRONG.lower(), "AB"),
        (r"1\Microsoft Base Cryptographic Provider v1.0\Seal", "AB"),
        (r"12\Microsoft RSA SChannel Cryptographic Provider\Seal", "AB"),
        (r"24\Microsoft Enhanced RSA and AES Cryptographic Provider\Seal", "AB"),
        (r"24\Microsoft Enhanced RSA and AES Cryptographic Provider (Prototype)\Seal", "AB"),
        (r"24\\Seal", "AB"),
        (ENHANCED, ""),  # a collision
        (f"{STRONG}2", ""),
        (r"1\Acme RSA Provider\Seal", ""),
        (r"1\Microsoft Base Smart Card Crypto Provider\Seal", ""),
        (r"3\Microsoft Base DSS Cryptographic Provider\Seal", ""),
        (r"13\\Seal", ""),
    ],
)
def test_only_the_rsa_providers_of_windows(container, expected):
    assert warned(service("A", ENHANCED), service("B", container)) == expected


def test_only_resources_that_can_meet():
    on_n1, anywhere = service("A", STRONG, owners=("N1",)), service("B", ENHANCED)
    disk = service("Disk", owners=("N2",), group="B")

    assert warned(on_n1, anywhere) == "AB"
    assert warned(on_n1, service("B", ENHANCED, owners=None)) == "AB"
    assert warned(on_n1, service("B", ENHANCED, group="A")) == "AB"
    assert warned(on_n1, service("B", ENHANCED, owners=("N2",))) == ""
    assert warned(on_n1, anywhere, disk) == ""
    assert warned(on_n1, anywhere, disk, service("C", STRONG)) == "BC"
    assert warned(service("A", STRONG, ENHANCED)) == ""
