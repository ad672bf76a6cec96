"""Tests for parsing key container names, and for the ID that equivalent names share."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.containers import (
    DEFAULT_PROVIDERS,
    ContainerName,
    InvalidContainer,
    container_id,
    parse_container,
)
from clusckpt_model.initial import crypto_checkpoint, initial_state
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.events import CryptGenKey
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from tests.support.messages import assert_facts
from tests.support.model.drive import Driver

STRONG = "Microsoft Strong Cryptographic Provider"
types = st.sampled_from([*DEFAULT_PROVIDERS, 2, 75, 2**32 - 1])
parts = st.text(st.characters(exclude_characters="\\\0"), max_size=5)


@given(types, parts, st.text(st.characters(exclude_characters="\0"), min_size=1, max_size=5))
def test_container_name_round_trips(number: int, provider: str, key: str) -> None:
    name = ContainerName(number, provider, key)

    assert parse_container(str(name)) == name
    assert name.canonical.canonical == name.canonical


@pytest.mark.parametrize(
    "text",
    [
        "",
        "1",
        r"1\P",
        "1\\P\\",
        "1\\\\",
        r"PROV\P\K",
        r"-1\P\K",
        r"1 \P\K",
        r"²\P\K",
        r"\P\K",
        rf"{2**32}\P\K",
        "9" * 5000 + r"\P\K",
        "1\\P\\K\0",
    ],
    ids=range(13),
)
def test_malformed_container_name_is_rejected(text: str) -> None:
    """A valid name has a 32-bit decimal type, a provider and a key, separated by backslashes."""
    with pytest.raises(InvalidContainer) as raised:
        parse_container(text)

    assert_facts(
        str(raised.value),
        repr(text),
        "not a key container",
        r"Type\Name\Key",
        "decimal",
        f"at most {2**32 - 1}",
        "Name may be empty",
    )
    assert container_id(text) == fold(text)


def test_third_backslash_is_part_of_key_or_rejected() -> None:
    """Only the first two backslashes are separators, or a third one is rejected (A21)."""
    assert parse_container(r"1\P\K\L").key == r"K\L"
    with pytest.raises(InvalidContainer):
        parse_container(r"1\P\K\L", key_with_backslash=False)


@pytest.mark.parametrize("number", DEFAULT_PROVIDERS)
def test_omitted_provider_equals_the_default_provider(number: int) -> None:
    named = rf"0{number}\{DEFAULT_PROVIDERS[number].upper()}\key"

    assert container_id(named) == container_id(rf"{number}\\Key")
    assert container_id(named) != container_id(rf"{number}\Another Provider\Key")


def test_omitted_provider_without_default_matches_no_provider() -> None:
    """Without a documented default, an omitted provider differs from every named one."""
    assert container_id(r"75\\K") != container_id(rf"75\{STRONG}\K")


def test_container_aliases_are_distinct_checkpoint_names() -> None:
    """Checkpoint names are compared as given, so the aliases differ (A20)."""
    one, other = crypto_checkpoint(r"1\\K"), crypto_checkpoint(rf"1\{STRONG}\K")

    assert one.name != other.name
    assert container_id(one.given) == container_id(other.given)


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_container_is_found_under_both_aliases() -> None:
    driver = Driver()
    driver.do(CryptGenKey("N1", rf"1\{STRONG}\K", "first"))
    driver.do(CryptGenKey("N1", r"1\\k", "second"))
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (), ())
    header = Header(TRACE_FORMAT, cluster, containers={"N1": {rf"1\{STRONG}\K": "second"}})

    containers = driver.state.nodes[fold("N1")].containers
    assert {name: one.keys for name, one in containers.items()} == {container_id(r"1\\K"): "second"}
    assert initial_state(header).nodes[fold("N1")].containers == containers
