"""The registry of a node, as an immutable tree of keys with typed values.

Start with `tree`. `views` maps the aliases of a key to one canonical path, and `serialization`
converts trees to and from the file formats. Other packages use the names in `__all__`.
"""

from clusckpt.core.registry.serialization import (
    describe_value,
    described_key,
    described_seen,
    key_from_written,
    observed_matches,
    tree_from_written,
    unlike,
    value_of,
)
from clusckpt.core.registry.tree import (
    EMPTY_KEY,
    LONGEST_KEY_NAME,
    LONGEST_VALUE_NAME,
    MAX_LEVELS_PER_CALL,
    RegistryKey,
    Value,
    content_fits_everywhere,
    delete_key,
    find,
    key_fits,
    missing_levels,
    put_key,
    value_name_fits,
    walk,
)
from clusckpt.core.registry.views import (
    ALTERNATE,
    CURRENT_CONTROL_SET,
    REDIRECTED_KEYS,
    SHARED_KEYS,
    canonical,
    in_32bit_view,
    is_shared,
)

__all__ = [
    "ALTERNATE",
    "CURRENT_CONTROL_SET",
    "EMPTY_KEY",
    "LONGEST_KEY_NAME",
    "LONGEST_VALUE_NAME",
    "MAX_LEVELS_PER_CALL",
    "REDIRECTED_KEYS",
    "SHARED_KEYS",
    "RegistryKey",
    "Value",
    "canonical",
    "content_fits_everywhere",
    "delete_key",
    "describe_value",
    "described_key",
    "described_seen",
    "find",
    "in_32bit_view",
    "is_shared",
    "key_fits",
    "key_from_written",
    "missing_levels",
    "observed_matches",
    "put_key",
    "tree_from_written",
    "unlike",
    "value_name_fits",
    "value_of",
    "walk",
]
