"""Lines."""

import re

from clusckpt.importers.pasted_text import PROMPT

CONTINUATION = re.compile(r">>(?P<command>.*)")
BARE_COMMAND = re.compile(
    r"\s*+(?P<command>(?:\$[\w.]++ *+[=|] *+)?+"
    r"(?:Get-Cluster\w*+|(?:Add|Remove)-ClusterCheckpoint(?= ++[-\u2013'\"$@`]))(?! ?:).*"
    r"|cluster(?:\.exe)? .* ?/(?:(?:crypto)?check|listowners).*)",
    re.IGNORECASE,
)
"""A command that was copied without its prompt."""
_NAMED = re.compile(
    r"(?:\$[\w.]{1,50}+ *+[=|] *+)?+(?P<cmdlet>[A-Za-z]{2,20}+-Cluster\w*+)", re.IGNORECASE
)
"""A command in a title, or behind a prompt of somebody's own."""
_ARGUMENTS = re.compile(r"""(?![,.)]).*(?:[|;"'$*,({]| -\w)""")
"""What words behind a cmdlet have if they are no prose."""
ERROR_POSITION = re.compile(r"\s*+(?:\+|[0-9]*+ *+\|)")
"""How an error shows where it happened."""
LOGGED_CALL = re.compile(r"\s*+\w++\(")
"""How a transcript logs errors and calls behind a prompt: `TerminatingError(...)`."""
PARAMETER = re.compile(r"\s*+[-\u2013][A-Za-z]{3}")
MARKUP = re.compile(r"\s*+(?:[0-9]{1,2}[.)]|PS\b[^>]*+>)?[\s`*-]*+")
"""What may surround a command that is not part of a sentence: a number, a bullet, a prompt."""
DECLINED = re.compile(r".*\[Y\] .*\[N\] .*: *[NL] *", re.IGNORECASE)
"""The answer No to a request for confirmation."""
ERROR = re.compile(r"\s*+(?:\+ (?:CategoryInfo|FullyQualifiedErrorId)\b|[A-Za-z]++-\w++ ?: ?\S)")
TRANSCRIPT_BANNER = re.compile(
    r"\*{10,}+|(?:Windows )?PowerShell transcript (?:start|end)"
    r"|Transcript (?:started|stopped), output file is .*"
    r"|(?:(?:Command s|S)tart time|End time|Username|RunAs User|Configuration Name|Machine"
    r"|Host Application|Process ID|\w*Versions?|PSEdition|GitCommitId|OS|Platform): .*"
)
"""What Start-Transcript writes around commands; its own words, never a row."""
INCOMPLETE = re.compile(
    r"\s*+(?:\+ (?:CategoryInfo|FullyQualifiedErrorId)\b.*|[A-Za-z]++-\w++ ?: ?\S.*|Line \|.*"
    r"|[^\w.]*+(?:\.{3}|\N{HORIZONTAL ELLIPSIS}|(?:snip\w*+|cut|more)\b)\W*+"
    r"|\W*+(?:\w++\W++){0,4}?(?:omitted|truncated|skipped|shortened|etc|and so on"
    r"|gekürzt|ausgelassen|usw|tronqué|omis)\b\W*+"
    r"|\^C\s*+)",
    re.IGNORECASE,
)
"""What says that something is missing: an error in any language, a mark of what was left out,
or an interrupt."""


def ends_output(line: str) -> bool:
    """Whether a line ends what stands above it, also without a gap."""
    return any(
        kind.fullmatch(line) for kind in (PROMPT, BARE_COMMAND, TRANSCRIPT_BANNER, INCOMPLETE)
    )


def command_in_prose(line: str) -> str:
    """The command that a line names whose output may stand below; empty if it names none.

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
