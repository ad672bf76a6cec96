"""The layout of control codes: every number has one layout, and every layout one number."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_spec.api.control_codes import (
    Access,
    CodeLayout,
    ControlObject,
    InvalidControlCode,
    decode_layout,
    encode_layout,
)
from tests.support.messages import assert_facts

layouts = st.builds(
    CodeLayout,
    st.sampled_from(ControlObject),
    st.integers(0, 2**18 - 1),
    st.builds(Access, st.integers(0, 3)),
    modify=st.booleans(),
    for_all=st.booleans(),
    user=st.booleans(),
    internal=st.booleans(),
)
numbers = st.builds(
    lambda about, rest: about << 24 | rest,
    st.sampled_from(ControlObject),
    st.integers(0, 2**24 - 1),
)


@given(layouts)
def test_compose_then_decode_returns_the_layout(layout: CodeLayout) -> None:
    assert decode_layout(encode_layout(layout)) == layout


@given(numbers)
def test_decode_then_compose_returns_the_number(number: int) -> None:
    assert encode_layout(decode_layout(number)) == number


@pytest.mark.parametrize(
    ("bit", "flag"), [(23, "for_all"), (22, "modify"), (21, "user"), (20, "internal")]
)
def test_each_flag_is_one_published_bit(bit: int, flag: str) -> None:
    """Each flag is the bit that Microsoft's control code architecture page assigns to it."""
    layout = decode_layout(ControlObject.RESOURCE << 24 | 1 << bit)
    flags = ("for_all", "modify", "user", "internal")

    assert [name for name in flags if getattr(layout, name)] == [flag]
    assert (layout.function, layout.access) == (0, Access.ANY)


def test_the_operation_code_holds_function_and_access() -> None:
    """The low 20 bits hold the function and, below it, two access bits."""
    layout = CodeLayout(ControlObject.CLUSTER, 3, Access.READ | Access.WRITE, modify=True)

    assert layout.operation == 0b1111
    assert encode_layout(layout) & 0xFFFFF == layout.operation


@pytest.mark.parametrize("number", [-1, 0, 0x40000001, 2**32])
def test_a_number_without_a_published_object_is_refused(number: int) -> None:
    """A number with another width or object is rejected, and the error lists the objects."""
    with pytest.raises(InvalidControlCode) as raised:
        decode_layout(number)

    assert_facts(str(raised.value), f"{number} is not a control code", "bits 31 to 24")
    assert str(raised.value).endswith(
        "0x01 RESOURCE, 0x02 RESOURCE_TYPE, 0x03 GROUP, 0x04 NODE, 0x05 NETWORK, "
        "0x06 NETWORK_INTERFACE, 0x07 CLUSTER, 0x80 USER"
    )


@pytest.mark.parametrize("function", [-1, 2**18])
def test_a_function_that_does_not_fit_is_refused(function: int) -> None:
    """A function has 18 bits; a larger or negative one is not truncated."""
    with pytest.raises(InvalidControlCode) as raised:
        encode_layout(CodeLayout(ControlObject.RESOURCE, function, Access.ANY))

    assert str(raised.value) == f"function {function} is outside the range 0 to 262143"
