"""Recognize the console lines that are not data: commands, errors and transcript banners."""

import re

from clusckpt.importers.pasted_text import ELLIPSIS, PROMPT

CONTINUATION = re.compile(r">>(?P<command>.*)")
BARE_COMMAND = re.compile(
    r"\s*+(?P<command>(?:\$[\w.]++ *+[=|] *+)?+"
    r"(?:Get-Cluster\w*+|(?:(?:Add|Remove)-ClusterCheckpoint|Add-ClusterGeneric\w++)"
    r"(?= ++[-\u2013'\"$@`]))(?! ?:).*"
    r"|cluster(?:\.exe)? .* ?/(?:(?:crypto)?check|listowners).*)",
    re.IGNORECASE,
)
"""A command that was copied without its prompt."""
_NAMED = re.compile(
    r"(?:\$[\w.]{1,50}+ *+[=|] *+)?+(?P<cmdlet>[A-Za-z]{2,20}+-Cluster\w*+)", re.IGNORECASE
)
"""A cmdlet in a heading or after a custom prompt."""
_ARGUMENTS = re.compile(r"""(?![,.)]).*(?:[|;"'$*,({]| -\w)""")
"""The punctuation that distinguishes a cmdlet's arguments from prose after its name."""
ERROR_POSITION = re.compile(r"\s*+(?:\+|[0-9]*+ *+\|)")
"""The lines of an error message that point to the failing code."""
LOGGED_CALL = re.compile(r"\s*+\w++\(")
"""An error or call that a transcript logs after a prompt, such as `TerminatingError(...)`."""
PARAMETER = re.compile(r"\s*+[-\u2013][A-Za-z]{3}")
MARKUP = re.compile(r"\s*+(?:[0-9]{1,2}[.)]|PS\b[^>]*+>)?[\s`*-]*+")
"""The text allowed around a command that is not part of a sentence: a number, bullet or prompt."""
SCRIPT_SYNTAX = re.compile(
    r"\{[^}]*+$|<#|@['\"]\s*+$|(?:^|[;{])\s*+(?:return|exit|throw|break)\b|^#|Preference\b",
    re.IGNORECASE,
)
"""Code after which a command may be skipped, or the heading of a section in a guide."""
DECLINED = re.compile(r".*\[Y\] .*\[N\] .*: *[NL] *", re.IGNORECASE)
"""A confirmation prompt that was answered with No."""
ERROR = re.compile(r"\s*+(?:\+ (?:CategoryInfo|FullyQualifiedErrorId)\b|[A-Za-z]++-\w++ ?: ?\S)")
TRANSCRIPT_BANNER = re.compile(
    r"\*{10,}+|(?:Windows )?PowerShell transcript (?:start|end)"
    r"|Transcript (?:started|stopped), output file is .*"
    r"|(?:(?:Command s|S)tart time|End time|Username|RunAs User|Configuration Name|Machine"
    r"|Host Application|Process ID|\w*Versions?|PSEdition|GitCommitId|OS|Platform): .*"
)
"""The lines that Start-Transcript writes around commands."""
INCOMPLETE = re.compile(
    r"\s*+(?:\+ (?:CategoryInfo|FullyQualifiedErrorId)\b.*|[A-Za-z]++-\w++ ?: ?\S.*|Line \|.*"
    rf"|[^\w.]*+(?:{ELLIPSIS}|(?:snip\w*+|cut|more)\b)\W*+"
    r"|\W*+(?:\w++\W++){0,4}?(?:omitted|truncated|skipped|shortened|etc|and so on"
    r"|gek[ü\ufffd]rzt|ausgelassen|usw|tronqu[é\ufffd]|omis)\b\W*+"
    r"|\^C\s*+)",
    re.IGNORECASE,
)
"""A sign of missing output: an error in any language, an omission marker or an interrupt."""


def ends_output(line: str) -> bool:
    """Return whether a line ends the preceding output even without a blank line before it."""
    return any(
        kind.fullmatch(line) for kind in (PROMPT, BARE_COMMAND, TRANSCRIPT_BANNER, INCOMPLETE)
    )


def command_in_prose(line: str) -> str:
    """Return the command that a line of prose introduces, or "" if there is none.

    >>> command_in_prose("The output of `Get-ClusterCheckpoint -ResourceName A`:")
    'Get-ClusterCheckpoint -ResourceName A'
    """
    match = _NAMED.search(line)
    if match is None or ERROR_POSITION.match(line):
        return ""
    in_code = line[: match.start()].endswith("`")
    command = line[match.start() :].partition("`" if in_code else "\n")[0].rstrip("`*_:. ")
    arguments = command[match.end() - match.start() :]
    return command if not arguments or _ARGUMENTS.match(arguments) else ""
