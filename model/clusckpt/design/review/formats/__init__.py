"""The forms of a review: each is made from the document `clusckpt-review/1`, so all say the same.

Whatever came from a file is untrusted in every one of them: each escapes by the rules of its own
format, and none runs or loads anything by itself.
"""
