"""`Policy`: everything that can make the verdicts of two entry points differ.

Each entry point builds one, and passes it to `decide` or to `live`. A test of a class or adapter
records its policy in the `conform` field of its traces, and only this module reads that field.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Self

import msgspec

from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import ConformSettings, Header
from clusckpt_spec.readings import WINDOWS_OBSERVED, Reading


@dataclass(frozen=True, slots=True)
class Policy:
    """How a trace is checked.

    Attributes:
        rulebooks: the trace passes if one of these explains it.
        reported: the rulebooks to report on, in order, if they are more than those.
        calls_finish: whether each call has finished by the end of its line.
        is_class: whether the system is a Python class, which promises more than an adapter.
        tries_open_choices: whether a violation that an open choice avoids is `unspecified`.
        strict: whether only the ordinary run may explain the trace.
        assumes_failures: whether a resource may have failed for a reason of its own.
        allows_outside_causes: whether a request may be refused for a reason outside the model, and
            whether a timed log may show a failure that it does not log. Only `check` allows that.
        allows_untested: whether a trace may pass although it shows nothing.
        budget: the factor for the work budget, or None for no limit.
        is_probe: whether only the ordinary run is asked for, without the causes of a violation.
    """

    rulebooks: tuple[Rulebook, ...]
    reported: tuple[Rulebook, ...] = ()
    calls_finish: bool = False
    tries_open_choices: bool = False
    strict: bool = False
    assumes_failures: bool = False
    allows_outside_causes: bool = False
    budget: float | None = None
    is_class: bool = False
    allows_untested: bool = False
    is_probe: bool = False

    @classmethod
    def for_trace(
        cls,
        header: Header,
        readings: Sequence[Reading],
        *,
        is_named: bool,
        reported: Iterable[Reading] = (),
        strict: bool = False,
        assume_failures: bool | None = False,
        budget: float | None = 1,
        allow_untested: bool = False,
    ) -> Self:
        """Combine the user's options with what a header records.

        A named reading is applied as it is, and so is strict mode. With `assume_failures=None`,
        failures are assumed under `windows-observed`, which describes real clusters, unless the
        trace comes from a test, which records every failure that it causes.
        """
        saved = header.conform
        if assume_failures is None:
            assume_failures = not (strict or saved or header.from_test)
            assume_failures &= [*readings] == [WINDOWS_OBSERVED]
        return cls(
            tuple(rulebook_for(header, reading) for reading in readings),
            tuple(rulebook_for(header, reading) for reading in reported),
            calls_finish=is_settled(header),
            tries_open_choices=not (is_named or strict) and (not saved or saved.tries_choices),
            strict=strict,
            assumes_failures=assume_failures,
            budget=budget,
            is_class=is_from_class(header),
            allows_untested=allow_untested or header.allow_untested,
        )

    def header(self, header: Header) -> Header:
        """Return the header that records this policy, unless it has a record already."""
        if header.conform or not self.calls_finish:
            return header
        return system_header(header, tries_choices=self.tries_open_choices, is_class=self.is_class)


def system_header(
    header: Header,
    own_choices: Mapping[str, Mapping[AmbiguityID, str]] | None = None,
    *,
    tries_choices: bool = False,
    is_class: bool = False,
) -> Header:
    """Return the header for a test of a class or an adapter, with its choices by reading."""
    written = {
        reading: [f"{ambiguity} {choice}" for ambiguity, choice in choices.items()]
        for reading, choices in (own_choices or {}).items()
        if choices
    }
    fields = {"own_choices": written, "settled": True, "all_choices": bool(written)}
    fields["is_class"] = is_class or is_from_class(header)
    settings = msgspec.convert(fields | {"tries_choices": tries_choices}, ConformSettings)
    return msgspec.structs.replace(header, conform=settings)


def is_from_system(header: Header) -> bool:
    """Return whether a trace was recorded from a class or an adapter, and is not a log."""
    return header.conform is not None


def is_from_class(header: Header) -> bool:
    """Return whether a trace must also keep the promises of docs/reference/classes.md."""
    return header.conform is not None and header.conform.is_class


def is_settled(header: Header) -> bool:
    """Return whether a header promises that each call has finished by the end of its line."""
    return header.conform is not None and header.conform.settled


def incomplete_settings(header: Header) -> ConformSettings | None:
    """Return a header's record if it may lack a choice, as those of releases up to 0.6.0 can."""
    saved = header.conform
    return saved if saved and not (saved.all_choices or saved.tries_choices) else None


def with_choice(reading: Reading, ambiguity: AmbiguityID, choice: str) -> Reading:
    """Return a copy of a reading with a different choice for one ambiguity.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> with_choice(MSCS_PAGE, AmbiguityID.A43, "since-2008").name
    'mscs-page with A43 since-2008'
    """
    choices: Mapping[AmbiguityID, str] = frozendict({**reading.choices, ambiguity: choice})
    return replace(reading, name=f"{reading.name} with {ambiguity} {choice}", choices=choices)


def for_products(reading: Reading) -> Reading:
    """Return the variant of a reading that applies to third-party products, with the same name.

    Windows stops capturing a root that was deleted and recreated (A45), but no document forbids a
    product from continuing.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> for_products(WINDOWS_OBSERVED)[AmbiguityID.A45], for_products(MSCS_PAGE) is MSCS_PAGE
    ('either', True)
    """
    if not reading.ignores_recreated_root:
        return reading
    return replace(reading, choices={**reading.choices, AmbiguityID.A45: "either"})


def tolerant_rulebook(reading: Reading) -> Rulebook:
    """Return a reading's rulebook, relaxed to allow whatever no document forbids."""
    return replace(rulebook(for_products(reading)), of_product=True)


def varied(base: Rulebook, chosen: Reading) -> Rulebook:
    """Return a rulebook with open choices. These permit an early restore without requiring it."""
    is_early = any(
        chosen[name] != base.reading[name] for name in (AmbiguityID.A30, AmbiguityID.A31)
    )
    return replace(
        rulebook(replace(chosen, name=base.reading.name)),
        of_product=base.of_product,
        harmless_captures=base.harmless_captures,
        may_skip_early_restores=base.may_skip_early_restores or is_early,
    )


def rulebook_for(header: Header, reading: Reading) -> Rulebook:
    """Return the rulebook with which a reading applies to the trace that has this header."""
    if header.conform is None:
        return replace(rulebook(reading), harmless_captures=True)
    base = replace(tolerant_rulebook(reading), harmless_captures=True)
    chosen = base.reading
    for own_choice in header.conform.own_choices.get(reading.name, ()):
        ambiguity, choice = own_choice.split()
        chosen = with_choice(chosen, AmbiguityID(ambiguity), choice)
    return varied(base, chosen)


def tolerance_notes(header: Header, reading: str) -> list[str]:
    """Return notes that say how the header relaxes a reading, if it does."""
    if header.conform is None:
        return []
    source = "a test" if header.from_test else "clusckpt conform"
    notes = [f"saved by {source}, so behaviour that no document forbids is allowed"]
    for own_choice in header.conform.own_choices.get(reading, ()):
        name, choice = own_choice.split()
        question = AMBIGUITIES[AmbiguityID(name)].question
        notes.append(f'{name} is open: {question} The implementation\'s choice is "{choice}"')
    return notes
