"""The choices that the transition system implements.

It never reads most ambiguities. So if a built-in reading made another choice, its theorems would
still be proved, but about the wrong system. `tests/project/test_implemented_choices.py` fails then.
"""

from typing import Final

from clusckpt_spec.ambiguities import AmbiguityID as A

IMPLEMENTED: Final = {
    A.A1: ("immediate", "eventual"),
    A.A2: ("not-saved", "saved"),
    A.A3: ("overwritten", "either"),
    A.A4: ("at-add",),
    A.A5: ("local-tree-captured",),
    A.A6: ("fails", "succeeds-empty"),
    A.A9: ("case-insensitive",),
    A.A10: ("common-namespace",),
    A.A11: ("all-three-kinds", "plain-kind-only"),
    A.A12: ("union-of-kinds",),
    A.A13: ("server-default-view",),
    A.A14: ("same-as-plain",),
    A.A20: ("distinct",),
    A.A22: ("allowed-any-order",),
    A.A23: ("allowed",),
    A.A24: ("recaptured", "not-recaptured", "either"),
    A.A25: ("fatal", "logged-and-survived"),
    A.A26: ("independent",),
    A.A27: ("online-without-overwrite", "fatal"),
    A.A28: ("captured-over",),
    A.A29: ("like-offline",),
    A.A30: ("not-until-online",),
    A.A31: ("at-online", "eager"),
    A.A32: ("registry-untouched",),
    A.A33: ("dropped",),
    A.A36: ("both-kinds",),
    A.A39: ("not-monitored",),
    A.A41: ("list-unchanged",),
    A.A42: ("one-step",),
    A.A43: ("all-codes",),
    A.A45: ("followed", "not-followed", "either"),
}

OUTSIDE: Final = (
    *(A.A7, A.A8, A.A21),  # It has no text of a path.
    *(A.A15, A.A16, A.A17, A.A18, A.A19, A.A37, A.A38, A.A46),  # It has no buffers or statuses.
    *(A.A34, A.A35),  # It has no files.
    *(A.A40, A.A44),  # No run shows these.
)
"""The ambiguities about what the transition system does not describe."""
