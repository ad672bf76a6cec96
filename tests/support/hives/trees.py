"""Hypothesis strategies for registry trees, covering every value type and storage size class."""

from hypothesis import strategies as st

from clusckpt_model.buffers import encode_list
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, put_key
from clusckpt_spec.formats.values import RegistryType

LENGTHS = (0, 1, 3, 4, 5, 8, 16343, 16344, 16345, 32688, 40000)
"""Up to 4 bytes are stored inline. From REGF 1.4, more than 16344 bytes are segmented."""


def names(*, ascii_only: bool = False) -> st.SearchStrategy[str]:
    """Names that every program accepts, in any script."""
    letters = st.characters(
        max_codepoint=0x7E if ascii_only else None,
        exclude_characters="\0\\",
        exclude_categories=["Cs", "Cc"],
    )
    return st.text(letters, min_size=1, max_size=12)


contents = st.binary(max_size=40) | st.builds(
    lambda length, pattern: (pattern * length)[:length],
    st.sampled_from(LENGTHS),
    st.binary(min_size=1, max_size=3),
)


values = st.builds(Value, st.just("") | names(), st.integers(0, 11), contents)
"""Values of every type, with any bytes."""

any_names = names()


def usual_values(*, ascii_only: bool = False) -> st.SearchStrategy[Value]:
    """Values whose bytes are valid for their type."""
    name = names(ascii_only=ascii_only)
    text = name.map(lambda written: f"{written}\0".encode("utf-16-le"))
    return st.one_of(
        st.builds(
            Value, name, st.sampled_from([RegistryType.REG_SZ, RegistryType.REG_EXPAND_SZ]), text
        ),
        st.builds(Value, name, st.just(RegistryType.REG_MULTI_SZ), st.lists(name).map(encode_list)),
        st.builds(Value, name, st.just(RegistryType.REG_DWORD), st.binary(min_size=4, max_size=4)),
        st.builds(Value, name, st.just(RegistryType.REG_BINARY), st.binary(max_size=90)),
    )


@st.composite
def trees(
    draw: st.DrawFn,
    held: st.SearchStrategy[Value] = values,
    named: st.SearchStrategy[str] = any_names,
) -> RegistryKey:
    """A tree of a few keys, some below others, with names and values of these kinds."""
    tree = EMPTY_KEY
    for path in draw(st.lists(st.lists(named, max_size=3), max_size=5)):
        key = EMPTY_KEY
        for value in draw(st.lists(held, max_size=4)):
            key = key.with_value(value)
        tree = put_key(tree, tuple(path), key)
    return tree
