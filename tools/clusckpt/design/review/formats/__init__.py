"""The output formats of a review, all rendered from the `clusckpt-review/1` document.

Text from input files is untrusted. Each format escapes it by its own rules, and no output runs or
loads anything by itself.
"""
