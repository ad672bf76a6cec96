"""Tests for the preconditions of control codes: access, server state, version and node."""

import pytest

from clusckpt_model.registry import EMPTY_KEY, value_of
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import ClusterResourceControl, CryptGenKey, NodeCrash
from tests.support.model.drive import ADD, DELETE, GET, Driver, rules_with

KEY = "Software\\Acme"
CONTAINER = "1\\\\K"
DONE = {Status.ERROR_SUCCESS}
FAILS = {Status.UNSPECIFIED_FAILURE}
EITHER = DONE | FAILS
CHANGES = [code for code in ControlCode if "GET" not in code.name and "EX" not in code.name]
LISTS = [ControlCode.GET_REGISTRY_CHECKPOINTS, ControlCode.GET_CRYPTO_CHECKPOINTS]


def driver(choices: dict[AmbiguityID, str] | None = None) -> Driver:
    """A cluster under these choices, in which every code can succeed for A."""
    cluster = Driver(rules_with(choices or {}))
    cluster.write("N1", KEY, "first")
    cluster.write("N1", "Software\\Wow6432Node\\Acme", "narrow")
    cluster.do(CryptGenKey("N1", CONTAINER, "k1"))
    return cluster


def fitting(code: ControlCode, cluster: Driver, **fields: str) -> ClusterResourceControl:
    """Return a valid call of the code. For a delete, the checkpoint exists."""
    text = CONTAINER if "CRYPTO" in code.name else KEY
    if "DELETE" in code.name:
        added = ControlCode[code.name.replace("DELETE", "ADD")]
        cluster.do(ClusterResourceControl("A", added.value, text))
    return ClusterResourceControl("A", code.value, text, output_size=64, **fields)  # type: ignore[arg-type]


@pytest.mark.parametrize("code", [*CHANGES, *LISTS])
def test_every_code_succeeds_when_preconditions_hold(code: ControlCode) -> None:
    """With All access, on a server in the read/write state, by the owner, every code succeeds."""
    cluster = driver()

    assert cluster.statuses(fitting(code, cluster)) == DONE
    assert cluster.statuses(fitting(code, driver(), host_node="n1")) <= EITHER


@pytest.mark.parametrize("code", CHANGES)
@pytest.mark.parametrize(
    ("choice", "answer"), [("all-to-modify", FAILS), ("all-may-be-waived", EITHER)]
)
def test_changes_need_all_access(code: ControlCode, choice: str, answer: set[Status]) -> None:
    """With read access, an add or a delete fails, unless the server may allow it (A37)."""
    cluster = driver({AmbiguityID.A37: choice})

    assert cluster.statuses(fitting(code, cluster, access="Read")) == answer


@pytest.mark.parametrize("code", LISTS)
def test_lists_need_read_access(code: ControlCode) -> None:
    """A GET code has no modify bit, so read access is enough (A37)."""
    cluster = driver()

    assert cluster.statuses(fitting(code, cluster, access="Read")) == DONE


@pytest.mark.parametrize("code", CHANGES)
@pytest.mark.parametrize(("choice", "answer"), [("may-refuse", EITHER), ("must-refuse", FAILS)])
def test_read_only_server_may_or_must_reject_changes(
    code: ControlCode, choice: str, answer: set[Status]
) -> None:
    """Depending on A38, a read-only server may reject a change or must reject it."""
    cluster = driver({AmbiguityID.A38: choice})

    assert cluster.statuses(fitting(code, cluster, server="read-only")) == answer


@pytest.mark.parametrize("code", LISTS)
@pytest.mark.parametrize("choice", ["may-refuse", "must-refuse"])
def test_read_only_server_may_accept_or_reject_get(code: ControlCode, choice: str) -> None:
    """A read-only server SHOULD accept a GET code, so it may also reject it (A38)."""
    cluster = driver({AmbiguityID.A38: choice})

    assert cluster.statuses(fitting(code, cluster, server="read-only")) == EITHER


@pytest.mark.parametrize("choice", ["all-codes", "since-2008", "before-2008"])
@pytest.mark.parametrize("code", CHANGES)
def test_view_codes_require_windows_server_2008(choice: str, code: ControlCode) -> None:
    """Before Windows Server 2008 there were no codes for the 32-bit and 64-bit views (A43)."""
    cluster = driver({AmbiguityID.A43: choice})
    missing = choice == "before-2008" and code.name.endswith("BIT")

    assert cluster.statuses(fitting(code, cluster)) == (FAILS if missing else DONE)


@pytest.mark.rule("CKPT-ADD-CRYPTO-EX")
def test_extended_code_requires_windows_server_2012_r2() -> None:
    """The extended add code was introduced in Windows Server 2012 R2 (A43)."""
    early, late = driver({AmbiguityID.A43: "before-2008"}), driver()
    code = ControlCode.ADD_CRYPTO_CHECKPOINT_EX

    assert early.statuses(fitting(code, early)) == FAILS
    assert late.statuses(fitting(code, late)) > FAILS


@pytest.mark.parametrize("code", [ADD, GET])
def test_owner_as_host_node_equals_no_host_node(code: str) -> None:
    event = ClusterResourceControl("A", code, KEY, output_size=64, host_node="n1")

    assert driver().statuses(event) == DONE


@pytest.mark.parametrize("code", [ADD, GET])
def test_non_owner_host_node_may_execute_or_reject(code: str) -> None:
    """A host node other than the owner may execute or reject the code; this is undocumented."""
    cluster = driver()
    cluster.write("N2", KEY, "second")
    event = ClusterResourceControl("A", code, KEY, output_size=64, host_node="N2")

    assert cluster.statuses(event) == EITHER


@pytest.mark.rule("CKPT-ADD-REGISTRY")
def test_add_copies_the_tree_of_the_host_node() -> None:
    """The stored copy comes from the node that executed the add; a rejected add changes nothing."""
    cluster = driver()
    cluster.write("N2", KEY, "second")
    before = cluster.state
    event = ClusterResourceControl("A", ADD, KEY, host_node="N2")
    refused = cluster.do(event, Status.UNSPECIFIED_FAILURE)
    cluster.do(event)

    assert refused.state == before
    assert cluster.copy("A", KEY) == EMPTY_KEY.with_value(value_of("v", "second"))


@pytest.mark.rule("CKPT-ADD-REGISTRY")
def test_add_requires_the_key_on_the_host_node() -> None:
    event = ClusterResourceControl("A", ADD, KEY, host_node="N2")

    assert driver().statuses(event) == FAILS


@pytest.mark.parametrize("code", [ADD, DELETE, GET])
@pytest.mark.parametrize("node", ["N3", "N2"])
def test_unknown_or_down_host_node_fails(code: str, node: str) -> None:
    cluster = driver()
    cluster.do(NodeCrash("N2"))

    assert cluster.statuses(ClusterResourceControl("A", code, KEY, host_node=node)) == FAILS


def test_any_failed_precondition_rejects_the_call() -> None:
    cluster = driver()
    event = ClusterResourceControl("A", ADD, KEY, access="Read", server="read-only")

    assert cluster.statuses(event) == FAILS
