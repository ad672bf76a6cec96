"""The gallery has enough cases of each kind, covers every rule and lists the expected rules."""

import importlib.util
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from importlib.resources import files
from pathlib import Path

import pytest

from clusckpt.testkit.gallery import GALLERY_CASES, GalleryCase, Kind
from clusckpt.testkit.gallery.case import UNOBSERVABLE_BUGS, UNOBSERVABLE_CHOICES
from clusckpt.testkit.gallery.cluster_cases import OVER_CLUSTER
from clusckpt.testkit.gallery.generated import GENERATED_BUGS
from clusckpt.testkit.gallery.model_cases import ALSO_BROKEN, MODEL_BUGS, OVER_MODEL
from clusckpt.testkit.planted import GALLERY, VALID_VARIANTS
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES

FOLDER = Path(str(files("clusckpt") / "data" / "examples" / "small_cluster"))


def exhibits(kind: Kind, over: str) -> list[GalleryCase]:
    """Return the gallery cases of one kind for an implementation."""
    return [one for one in GALLERY_CASES.values() if (one.kind, one.over) == (kind, over)]


@contextmanager
def imported_folder() -> Iterator[None]:
    """Make the small cluster importable as a package, which it otherwise is not."""
    spec = importlib.util.spec_from_file_location("small_cluster", FOLDER / "__init__.py")
    assert spec is not None
    sys.modules["small_cluster"] = importlib.util.module_from_spec(spec)
    try:
        yield
    finally:
        for name in [one for one in sys.modules if one.split(".")[0] == "small_cluster"]:
            del sys.modules[name]


def planted(module: str, name: str) -> set[str]:
    """Return the names of the bugs and variants that can be planted in the small cluster."""
    with imported_folder():
        return {f"small cluster {one}" for one in getattr(import_module(module), name)}


def test_gallery_has_enough_bugs_and_valid_variants() -> None:
    """The model has at least 40 bugs and 10 variants; the small cluster 8 and 3."""
    assert len(exhibits(Kind.BUG, OVER_MODEL)) >= 40
    assert len(exhibits(Kind.BUG, OVER_CLUSTER)) >= 8
    assert len(exhibits(Kind.ODD, OVER_MODEL)) >= len(VALID_VARIANTS) >= 10
    assert len(exhibits(Kind.ODD, OVER_CLUSTER)) >= 3


def test_every_rule_has_a_bug() -> None:
    """Each rule is violated by a planted bug, and by no valid variant."""
    assert {one.rule for one in GALLERY_CASES.values() if one.kind is Kind.BUG} == set(
        RuleID
    ) - PREMISES
    assert [one.right_rules for one in GALLERY_CASES.values() if one.kind is Kind.ODD] == [
        frozenset() for one in GALLERY_CASES.values() if one.kind is Kind.ODD
    ]


def test_every_bug_is_included_or_listed_as_unobservable() -> None:
    """Each unobservable bug has a reason."""
    shown = {one.name for one in MODEL_BUGS}

    assert shown | UNOBSERVABLE_BUGS.keys() == {one.name for one in GALLERY}
    assert shown & UNOBSERVABLE_BUGS.keys() == set()
    assert all(UNOBSERVABLE_BUGS.values())


def test_every_ambiguity_has_a_case_or_is_unobservable() -> None:
    """Each has a planted bug, a valid variant, or a reason why it is unobservable."""
    wrong, allowed = (
        {
            one
            for exhibit in GALLERY_CASES.values()
            if exhibit.kind is kind
            for one in exhibit.ambiguities
        }
        for kind in Kind
    )

    assert wrong | allowed | UNOBSERVABLE_CHOICES.keys() == set(AmbiguityID)
    assert wrong & allowed == set()
    assert (wrong | allowed) & UNOBSERVABLE_CHOICES.keys() == set()
    assert all(UNOBSERVABLE_CHOICES.values())


def test_also_broken_lists_are_short() -> None:
    """A case that is not generated lists at most two rules besides its own."""
    assert {name: GALLERY_CASES[name].also_broken for name in ALSO_BROKEN} == {
        name: tuple(rules) for name, rules in ALSO_BROKEN.items()
    }
    for one in GALLERY_CASES.values():
        assert one.rule not in one.also_broken
        assert len(one.also_broken) <= 2 or one in GENERATED_BUGS


@pytest.mark.parametrize(
    ("kind", "module", "name"),
    [
        (Kind.BUG, "small_cluster.bugs", "BUGS"),
        (Kind.ODD, "small_cluster.oddities", "ODDITIES"),
    ],
)
def test_gallery_includes_every_small_cluster_variant(kind: Kind, module: str, name: str) -> None:
    """The gallery cases match the small cluster's own tables."""
    assert {one.name for one in exhibits(kind, OVER_CLUSTER)} == planted(module, name)


def test_descriptions_are_sentences() -> None:
    assert [one.name for one in GALLERY_CASES.values() if not one.description.endswith(".")] == []
