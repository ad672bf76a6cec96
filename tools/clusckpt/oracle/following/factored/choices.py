"""The choices under which the factored follower is known to equal the reference follower.

It runs the model on one cell at a time, with numbers in place of trees. That is right only if:

- a capture or a restore replaces a whole tree, because `shapes` numbers the trees;
- a step of one cell leaves the others alone, unless `layout.couples_roots` or `routing` joins them.

Check both before you add a choice here, and compare the two followers under it in
`tests/oracle/following`. `tests/project/test_implemented_choices.py` fails if a built-in reading
makes a choice that is not listed.
"""

from typing import Final

from clusckpt_spec.ambiguities import AmbiguityID as A

IMPLEMENTED: Final = {
    A.A1: ("immediate", "eventual", "optional"),
    A.A2: ("not-saved", "saved"),
    A.A3: ("overwritten", "captured", "either"),
    A.A4: ("at-add", "at-first-online", "on-change-only"),
    A.A5: ("local-tree-captured", "nothing-captured"),
    A.A6: ("fails", "succeeds-empty"),
    A.A7: ("fails", "stripped"),
    A.A8: ("refused", "normalised", "stored-as-given"),
    A.A9: ("case-insensitive", "case-sensitive"),
    A.A10: ("common-namespace", "native-first-only"),
    A.A13: ("server-default-view", "caller-view"),
    A.A15: ("unordered", "order-of-add"),
    A.A20: ("distinct", "same-checkpoint"),
    A.A21: ("refused", "first-two-separators"),
    A.A22: ("allowed-any-order", "refused"),
    A.A23: ("allowed", "refused"),
    A.A24: ("recaptured", "not-recaptured", "either"),
    A.A25: ("fatal", "logged-and-survived"),
    A.A26: ("independent", "all-or-nothing"),
    A.A27: ("online-without-overwrite", "fatal"),
    A.A28: ("captured-over", "good-copy-kept"),
    A.A29: ("like-offline", "like-online"),
    A.A30: ("not-until-online", "at-move"),
    A.A31: ("at-online", "eager"),
    A.A32: ("registry-untouched", "registry-removed"),
    A.A33: ("dropped", "kept-until-offline"),
    A.A36: ("both-kinds", "registry-only"),
    A.A39: ("not-monitored", "monitored"),
    A.A41: ("list-unchanged", "listed-without-copy"),
    A.A42: ("one-step", "two-steps"),
    A.A45: ("followed", "not-followed", "either"),
}

OUTSIDE: Final = (
    *(A.A11, A.A12, A.A14, A.A16, A.A17, A.A18, A.A19, A.A35, A.A37, A.A38, A.A43, A.A46),
    *(A.A34, A.A40, A.A44),
)
"""These decide only whether a call is refused, or what it returns. No run shows the last three."""
