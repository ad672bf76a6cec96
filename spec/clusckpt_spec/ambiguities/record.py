"""The data types of an ambiguity, and the IDs."""

from dataclasses import dataclass
from enum import StrEnum


class AmbiguityID(StrEnum):
    """The ID of a question on which the documents disagree or are silent."""

    A1 = "A1"
    A2 = "A2"
    A3 = "A3"
    A4 = "A4"
    A5 = "A5"
    A6 = "A6"
    A7 = "A7"
    A8 = "A8"
    A9 = "A9"
    A10 = "A10"
    A11 = "A11"
    A12 = "A12"
    A13 = "A13"
    A14 = "A14"
    A15 = "A15"
    A16 = "A16"
    A17 = "A17"
    A18 = "A18"
    A19 = "A19"
    A20 = "A20"
    A21 = "A21"
    A22 = "A22"
    A23 = "A23"
    A24 = "A24"
    A25 = "A25"
    A26 = "A26"
    A27 = "A27"
    A28 = "A28"
    A29 = "A29"
    A30 = "A30"
    A31 = "A31"
    A32 = "A32"
    A33 = "A33"
    A34 = "A34"
    A35 = "A35"
    A36 = "A36"
    A37 = "A37"
    A38 = "A38"
    A39 = "A39"
    A40 = "A40"
    A41 = "A41"
    A42 = "A42"
    A43 = "A43"
    A44 = "A44"
    A45 = "A45"
    A46 = "A46"


class Scope(StrEnum):
    """The category of an ambiguity, which determines where its choice has an effect."""

    BEHAVIOUR = "behaviour"
    """The choice changes which registry contents, copies or states are possible."""
    INTERFACE = "interface"
    """The choice changes what a call accepts or returns."""
    STORAGE = "storage"
    """The choice changes where or under which name something is kept."""
    WORDING = "wording"
    """The documents differ in words only; every choice has the same observable effect."""


@dataclass(frozen=True, slots=True)
class Choice:
    """One possible answer to an ambiguity. `name` is short, lower case and hyphenated."""

    name: str
    meaning: str


@dataclass(frozen=True, slots=True)
class Ambiguity:
    """A question on which the documents disagree or are silent.

    `question` is one sentence, `evidence` cites the sources for each side, and `stance` is the
    default treatment that the sources suggest. `sources` has the ID in `sources.toml` of each
    document that `evidence` refers to.
    """

    id: AmbiguityID
    question: str
    evidence: str
    scope: Scope
    choices: tuple[Choice, ...]
    stance: str
    sources: tuple[str, ...] = ()
