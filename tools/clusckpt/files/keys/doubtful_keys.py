r"""Recognize a valid key that is probably not what its author meant, and suggest corrections.

Windows allows slashes, quotes and spaces in key names, so such a key cannot be rejected or changed.
A correction is never applied: the review only checks whether it would collide.

A named instance such as `MSMQ$Orders` is not a variable, but `App_$x` and `App$suffix` are. A key
container is doubted only for doubled backslashes, stray spaces, quotes, invisible characters,
placeholders and a remark. A key that YAML may have split or joined is doubted unless it is quoted.
"""

import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator
from difflib import get_close_matches
from functools import lru_cache
from itertools import islice
from typing import Final, NamedTuple

from clusckpt.files.keys.written_keys import TOP_LEVEL_KEYS, read_key
from clusckpt.messages.text import listed, quoted
from clusckpt_model.containers import TYPE_NOT_SHOWN
from clusckpt_model.names import SEPARATOR, fold
from clusckpt_spec.formats.cluster import View

ANY: Final = "*"
"""Ends a correction that stands for every key that starts with the text before it."""

_SEPARATORS: Final = re.compile(r"[/\u00a5\u20a9\u2044\u2215\u2216\u29f5]| [>\u2192] ")
_QUOTES: Final = re.compile(r"[\"`\u00ab\u00bb\u2018-\u201f]|(?<!\w)'|'(?!\w)")
_DOUBLED: Final = re.compile(r"\A\\+|\\{2,}")
_PROVIDER: Final = re.compile(r"[^\\]*\b(?:provider|csp)\b[^\\]*\\", re.IGNORECASE)
_USUAL_IN_CONTAINER: Final = re.compile(
    r"(?<![^\\])\*(?=\.\w)|(?<= )\[|(?<![^\\])[0-9a-fA-F]{4}[0-9a-fA-F-]*+\u2026\Z"
)
"""The last is a GUID that PowerShell has cut. A review compares its beginning with the others."""
_REMARK: Final = re.compile(r"(?<=[^\\ ])(?: {2,}+(?=[^\\])| #(?: |\Z)| //| <)")
_MAX_REMARKS: Final = 8
_DASHES: Final = re.compile("[\u2010-\u2015\u2212]")
_INVISIBLE: Final = re.compile("[\u034f\u115f\u1160\u2800\u3164\ufe00-\ufe0f]")
_LATIN: Final = str.maketrans(
    "\u0410\u0412\u0415\u041a\u041c\u041d\u041e\u0420\u0421\u0422\u0425"
    "\u0430\u0435\u043e\u0440\u0441\u0443\u0445\u0456\u0455\u0391\u039f\u03bf",
    "ABEKMHOPCTXaeopcyxisAOo",
)
"""Maps Cyrillic and Greek letters to the Latin letters that look the same."""

_MIXED_WORD: Final = re.compile(r"\b(?=\w*[A-Za-z])\w+")
_AROUND: Final = re.compile(
    r"""\A(?: -\ | \w+:\ | \w+= | HKLM\ )                      # a list marker or a label
      | \ \((?:32|64)[ -]?bit(?:\ view)?\)\Z                  # a note about the view
      | (?: [,;:] | (?<!\bINC|\bLTD|ORP)(?<!\bCO|\.\w|.\.)\. )\Z  # the end of a sentence
      | (?<![^\\])\.(?=\\) | (?<![^\\])[^\\]+\\\.\.(?![^\\])  # . and .. as in a file path
    """,
    re.IGNORECASE | re.VERBOSE,
)
_BETWEEN_KEYS: Final = re.compile(
    r"(?<=[^\\ ])(?:[,;|] ?| and | (?=HK))(?=(?:HK\w+:?|SOFTWARE|SYSTEM)\\)", re.IGNORECASE
)
_BRACKETED: Final = re.compile(r"\A[(\[](.+)[)\]]\Z")
_OPEN: Final = re.compile(
    r"[*?<\u2026]|\.\.\.|%[^%\\]+%|![^!\\]+!|\{\{|\{\d\}|\$[({]|(?<![^\\])\$|\["
)
_DOLLAR: Final = re.compile(
    r"""(?<![^\W_])\$\w                  # not after the name of a product, as in App_$x
      | (?<!(?i:MSMQ))\$[a-z]            # in lower case
      | \$(?:_|\w+:)                     # $_ and $env:Name
      | \$(?i:\w*(?:name|instance|suffix)|key|path|root|id|var|env|role|group|node|app)\b
    """,
    re.VERBOSE,
)
"""Matches a variable. Any other `Product$Name` is a named instance, such as `MSMQ$Orders`."""

_INSTANCE_NAME: Final = re.compile(
    r"(?i:SQL\w*|MSOLAP|REPORTSERVER)\$|\A(?i:SYSTEM)\\.*\w\$[A-Z]{2}"
)
"""Matches a key in which a dollar sign is usual: services of named instances have one."""

_FILE_TYPES: Final = re.compile(r"SOFTWARE\\CLASSES\\\*(?:\\|\Z)", re.IGNORECASE)
"""Matches the real key whose name is an asterisk."""

_SHORT_NAME: Final = re.compile(r"\w{1,2}(?:\\|\Z)")
_TOP_LEVEL: Final = re.compile(r"(SOFTWARE|SYSTEM)(?:\Z|[\W_]*+(.+))", re.IGNORECASE)
_UNKNOWN_HIVE: Final = re.compile(
    r"\A(?:(?:HK[^\\]*|\w*MACHINE|REGISTRY|COMPUTER)\\)+", re.IGNORECASE
)
_CONTROL_SET: Final = r"System\CurrentControlSet"
_PARENTS: Final = ("Software", "System", _CONTROL_SET, rf"{_CONTROL_SET}\Services")
"""The keys that authors leave out at the start of a path."""

_PARENT_OF: Final[dict[str, str]] = {
    "CURRENTCONTROLSET": "System",
    "CONTROLSET001": "System",
    "SERVICES": _CONTROL_SET,
}


class KeyDoubt(NamedTuple):
    """What is unusual about a key, and the keys that may have been meant, most likely first."""

    causes: tuple[str, ...]
    corrections: tuple[str, ...]

    @property
    def description(self) -> str:
        """The causes and the most likely correction, as the rest of a sentence about the key."""
        meant = self.corrections[0]
        suggestion = "" if meant.endswith(ANY) else f"; did you mean {quoted(meant)}?"
        return f"has {' and '.join(self.causes)}{suggestion}"


class SourceDoubt(NamedTuple):
    """Keys in one `field` of a resource that YAML may have misread; see `designs.unquoted_keys`.

    Attributes:
        written: the keys as they are read: the fragments of a split key, or else one key.
        meant: the keys that the author may have meant.
        advice: how to write those. It has no name or key, so a review with pseudonyms can show it.
        is_likely: whether the source alone suggests the mistake. If not, the doubt is reported only
            if a key in `meant` collides with one that is written elsewhere.
        view: the registry view of the keys.
    """

    resource: str
    field: str
    written: tuple[str, ...]
    meant: tuple[str, ...]
    advice: str
    is_likely: bool
    view: View = "native"

    @property
    def description(self) -> str:
        """The rest of a sentence about the last written key."""
        meant = listed(self.meant)
        if len(self.written) > 1:
            return (
                f"may be the end of {meant}, which YAML splits at a comma; {self.advice}, "
                "or write the full path if it is a key of its own"
            )
        return f"may be the keys {meant}, which YAML joins into one; {self.advice}"

    @property
    def sentence(self) -> str:
        """The doubt, for use outside a review."""
        return f"{quoted(self.written[-1])} of {quoted(self.resource)} {self.description}"


def is_rooted(text: str) -> bool:
    """Return whether text names a key below Software or System, with or without the hive."""
    return fold(read_key(text).key).startswith(("SOFTWARE\\", "SYSTEM\\"))


def looks_rooted(text: str) -> bool:
    r"""Return whether text begins like a whole key, even a misspelt one such as `Sofware/Acme`."""
    _, cleaned = _cleaned(text)
    first, separator, _ = read_key(cleaned).key.partition(SEPARATOR)
    return bool(separator) and (fold(first) in _PARENT_OF or bool(_similar_top_level_key(first)))


@lru_cache(maxsize=1024)
def doubt_about(key: str) -> KeyDoubt | None:
    r"""Return the doubt about a valid key, or None if it is ordinary.

    >>> doubt_about("Software/Acme")
    KeyDoubt(causes=('a forward slash or another separator',), corrections=('Software\\Acme',))
    >>> doubt_about(r"Software\Acme"), doubt_about("A")
    (None, None)
    """
    doubt = _doubt_about_spelling(key)
    remark = _REMARK.search(key)
    if remark is None:
        return doubt
    without: list[str] = []
    for start in islice(_REMARK.finditer(key), _MAX_REMARKS):
        of_bare = _doubt_about_spelling(bare := key[: start.start()])
        without += (*(of_bare.corrections if of_bare else ()), bare)
    causes, others = doubt or ((), ())
    if doubt and key[remark.end() :][:1].isalnum() and remark[0].isspace():
        return KeyDoubt(
            causes, tuple(dict.fromkeys((*others, *without)))
        )  # Probably a stray space.
    return KeyDoubt(("a remark at its end",), tuple(dict.fromkeys((*without, *others))))


def _doubt_about_spelling(key: str) -> KeyDoubt | None:
    if len(parts := _BETWEEN_KEYS.split(key)) > 1:
        return KeyDoubt(("several keys in one",), tuple(read_key(part).key for part in parts))
    first, _, rest = key.partition(SEPARATOR)
    if fold(first) not in TOP_LEVEL_KEYS and (below := read_key(rest).key) != rest:
        # The first name may be a computer's, which `read_key` could not be sure of.
        doubt = doubt_about(below)
        corrections = [*(doubt.corrections if doubt else ()), below]
        return KeyDoubt((f"{quoted(first)} before the hive",), tuple(dict.fromkeys(corrections)))
    causes, cleaned = _cleaned(key)
    if (start := _open_part(cleaned)) is not None:
        causes.append("a wildcard or a variable")
        cleaned = cleaned[:start] + ANY
    first = cleaned.partition(SEPARATOR)[0]
    corrections = [cleaned]
    if fold(first) not in TOP_LEVEL_KEYS and not _is_short_key(cleaned):
        if not first.endswith(ANY):
            causes.append(f"a first component {quoted(first)} that HKLM does not have")
        corrections = [*_with_top_level_key(cleaned), cleaned]
    if "\u00a0" in key:  # In double quotes, YAML reads \_ as a no-break space.
        escaped = doubt_about(meant := key.replace("\u00a0", "\\_"))
        corrections += escaped.corrections if escaped else (meant,)
    distinct = tuple(correction for correction in dict.fromkeys(corrections) if correction != key)
    if cleaned == key and key.endswith(ANY):
        distinct = (*distinct, key)
    return KeyDoubt(tuple(causes), distinct) if causes else None


@lru_cache(maxsize=1024)
def doubt_about_container(given: str) -> KeyDoubt | None:
    r"""Return the doubt about a valid container, or None if it is ordinary.

    A name may have almost any character, so only the traces of copying count. A provider with a
    placeholder is corrected to the default of an unknown type, which may be any provider.

    >>> print(doubt_about_container(r"1\\Acme Provider\\Seal").corrections[0])
    1\Acme Provider\Seal
    >>> doubt_about_container(r"1\\Seal"), doubt_about_container(r"1\\CORP\svc")
    (None, None)
    """
    steps = (
        ("an invisible character", _visible),
        ("quotes", _unquoted),
        ("a stray space", _trimmed),
    )
    causes, cleaned = _applied(steps, given)
    number, provider, name = cleaned.split(SEPARATOR, 2)
    spellings = [(provider, name)]
    # Microsoft's examples are strings in C.
    if _DOUBLED.search(name) or (not provider and _PROVIDER.match(name)):
        causes.append("doubled backslashes")
        halved = _DOUBLED.sub(lambda _: SEPARATOR, cleaned).partition(SEPARATOR)[2]
        meant, _, meant_name = halved.partition(SEPARATOR)
        single = _DOUBLED.sub(lambda _: SEPARATOR, name).lstrip(SEPARATOR)
        spellings = (
            [(meant, meant_name), (provider, single)] if meant_name else [(provider, single)]
        )
    if remark := _REMARK.search(whole_name := given.split(SEPARATOR, 2)[2]):
        causes = causes or ["a remark at its end"]
        spellings.append((provider, whole_name[: remark.start()]))
        if not remark[0].isspace():
            spellings.reverse()
    if any(_open_part(masked_container(part)) is not None for part in (provider, name)):
        causes.append("a placeholder")
    corrections = (_with_open_parts(number, *parts) for parts in spellings)
    return KeyDoubt(tuple(causes), tuple(dict.fromkeys(corrections))) if causes else None


def masked_container(text: str) -> str:
    """Hide the characters that only look like a placeholder, as in `*.example.com` or `Key [1]`."""
    return _USUAL_IN_CONTAINER.sub("_", text)


def _with_open_parts(number: str, provider: str, name: str) -> str:
    if _open_part(masked_container(provider)) is not None:
        number = str(TYPE_NOT_SHOWN)
        provider = ""
    if (start := _open_part(masked_container(name))) is not None:
        name = name[:start] + ANY
    return SEPARATOR.join((number, provider, name or ANY))


def _cleaned(key: str) -> tuple[list[str], str]:
    """Remove the characters that copying adds, and return the causes with the result."""
    steps = (
        ("an invisible or look-alike character", _plain_characters),
        ("a forward slash or another separator", lambda text: _SEPARATORS.sub(r"\\", text)),
        ("quotes", _unquoted),
        ("a stray space", _trimmed),
        ("stray punctuation or text", lambda text: _AROUND.sub("", _BRACKETED.sub(r"\1", text))),
    )
    causes, key = _applied(steps, key)
    return causes, SEPARATOR.join(filter(None, _trimmed(key).split(SEPARATOR))) or ANY


def _applied(steps: Iterable[tuple[str, Callable[[str], str]]], text: str) -> tuple[list[str], str]:
    """Return the causes of the steps that change a text, and the result of all."""
    causes = []
    for cause, step in steps:
        if (changed := step(text)) != text:
            causes.append(cause)
            text = changed
    return causes, text


def _unquoted(text: str) -> str:
    return _QUOTES.sub("", text.replace("\u2019", "'"))


def _visible(text: str) -> str:
    letters = (letter for letter in text if unicodedata.category(letter) != "Cf")
    return _INVISIBLE.sub("", "".join(letters))


def _plain_characters(key: str) -> str:
    if key.isascii():
        return key
    plain = unicodedata.normalize("NFKC", _DASHES.sub("-", _visible(key)))
    return _MIXED_WORD.sub(lambda word: word[0].translate(_LATIN), plain)


def _trimmed(key: str) -> str:
    return SEPARATOR.join(" ".join(component.split()) for component in key.split(SEPARATOR))


def _open_part(key: str) -> int | None:
    """Return the position of the first wildcard or variable, if any."""
    literal = _FILE_TYPES.match(key)
    matches = [_OPEN.search(key, literal.end() if literal else 0)]
    if not _INSTANCE_NAME.search(key):
        matches.append(_DOLLAR.search(key))
    return min((match.start() for match in matches if match), default=None)


def _is_short_key(key: str) -> bool:
    r"""Return whether a key is a stand-alone example name, such as `A` or `A\B`."""
    return bool(_SHORT_NAME.match(key)) and not _TOP_LEVEL.search(key)


def _with_top_level_key(key: str) -> Iterator[str]:
    """Yield the key with an unknown prefix removed, a misspelling corrected or a parent added."""
    components = key.split(SEPARATOR)
    for index, component in enumerate(components):
        if meant := _similar_top_level_key(component):
            yield from _in_views(components[:index], (meant, *components[index + 1 :]))
    if match := _TOP_LEVEL.search(key):
        yield SEPARATOR.join(filter(None, match.groups()))
    rest = _UNKNOWN_HIVE.sub("", key)
    known = _PARENT_OF.get(fold(rest.partition(SEPARATOR)[0]))
    yield from (SEPARATOR.join((parent, rest)) for parent in ((known,) if known else _PARENTS))


@lru_cache(maxsize=1024)
def _similar_top_level_key(component: str) -> str:
    name = fold(component.rpartition(":")[2])
    return "".join(get_close_matches(name, TOP_LEVEL_KEYS, n=1, cutoff=0.7)).title()


def _in_views(prefix: list[str], path: tuple[str, ...]) -> Iterator[str]:
    r"""For an installer's `HKLM32\Software\X`, yield `Software\Wow6432Node\X`, then `Software\X`.

    With any other prefix, yield only the path.
    """
    if path[0] == "Software" and any(component.endswith("32") for component in prefix):
        yield SEPARATOR.join((path[0], "Wow6432Node", *path[1:]))
    yield SEPARATOR.join(path)
