"""The registry of a node, as an immutable tree of keys with typed values.

Start with `tree`. `views` maps the aliases of a key to one canonical path, and `serialization`
converts trees to and from the file formats. Other packages use the names in `__all__`.
"""

from clusckpt_model.registry.serialization import (
    describe_key,
    describe_observed,
    describe_value,
    key_from_written,
    mismatched_values,
    observed_matches,
    tree_from_written,
    value_of,
)
from clusckpt_model.registry.tree import (
    EMPTY_KEY,
    MAX_KEY_NAME_LENGTH,
    MAX_LEVELS_PER_CALL,
    MAX_VALUE_NAME_LENGTH,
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
from clusckpt_model.registry.views import (
    ALTERNATE,
    CURRENT_CONTROL_SET,
    REDIRECTED_KEYS,
    SHARED_KEYS,
    canonical,
    in_32bit_view,
    is_shared,
    key_path,
)

__all__ = [
    "ALTERNATE",
    "CURRENT_CONTROL_SET",
    "EMPTY_KEY",
    "MAX_KEY_NAME_LENGTH",
    "MAX_LEVELS_PER_CALL",
    "MAX_VALUE_NAME_LENGTH",
    "REDIRECTED_KEYS",
    "SHARED_KEYS",
    "RegistryKey",
    "Value",
    "canonical",
    "content_fits_everywhere",
    "delete_key",
    "describe_key",
    "describe_observed",
    "describe_value",
    "find",
    "in_32bit_view",
    "is_shared",
    "key_fits",
    "key_from_written",
    "key_path",
    "mismatched_values",
    "missing_levels",
    "observed_matches",
    "put_key",
    "tree_from_written",
    "value_name_fits",
    "value_of",
    "walk",
]
