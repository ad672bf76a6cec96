"""What a harmless command can still set off: a failover, or code that runs later.

All names and arguments are in lower case, and aliases are resolved.
"""

import re
from collections.abc import Iterator

_WORD = re.compile(r""""[^"]*+"|'[^']*+'|[^\s,]++""")
_CONTROLS_SERVICE = re.compile(r"(?:start|stop|restart|suspend|resume|set)-service|stop-process")
_SERVICE_VERB = re.compile(r"(?:\\\\\S++\s++)?(?:start|stop|pause|continue|control)\b(.*)")
_NAME_OPTION = re.compile(r"-(?:n|na|nam|name|servicename|processname|disp\w*|inp\w*):?|/im")
_SWITCH = re.compile(r"-(?:force|passthru|nowait|verbose|whatif|confirm)|-\w++:.+|/[fty]|/yes")
_OTHER_NAME = re.compile(r"""'[\w .$()-]++'|"[\w .()-]++"|[a-z][\w.-]*+(?:\$\w++)?""", re.ASCII)
_OF_THE_CLUSTER = re.compile(r"clus|klas|\brhs\b|resrcmon")
"""The Cluster service, also by its translated names, and the processes that host resources."""

_RUNS_CODE = re.compile(
    r"""\.(?:ps1|psm1|bat|cmd|vbs|vbe|js|wsf|py|pl|msi)\b
    | (?<![\w.-])(?:powershell|pwsh|cmd|[cw]script|mshta|rundll32|msiexec|python|wmic)
      (?:\.exe\b|["']?\s++[-/])
    | (?:setup|install|cluster)\w*+\.exe | %comspec%""",
    re.VERBOSE,
)
"""A script, a program that runs one, or an installer."""
_AUTOSTART_KEY = re.compile(
    r"""(?:currentversion|policies\\explorer|microsoft\\windows\\\S{1,200})\\run(?![\w.-])
    | [\\'"]run(?:once(?:ex)?|services(?:once)?)(?![\w.-])
    | windows\\currentversion\\(?:r\w*+)?[*?\[]              # a wildcard can match Run
    | \\active[ ]setup\\ | image[ ]file[ ]execution | \\command[ ]processor | \\taskcache\b
    | \\shell\\\w++\\command | \\programs\\startup\b | \\system32\\tasks
    | \\group[ ]?policy\\.*scripts""",
    re.VERBOSE,
)
"""The keys and folders from which Windows starts programs."""
_AUTOSTART = re.compile(
    _AUTOSTART_KEY.pattern
    + r"""| \\run(?![\w.-]) | \brunonce\b | \\winlogon\b.*(?:shell|userinit)
    | \b(?:bootexecute|imagepath|servicedll|failurecommand|appinit_dlls)\b
    | \\startup\b | ['"](?:common)?startup['"]\) | \\setup\\scripts | \$profile\b | profile\.ps1""",
    re.VERBOSE,
)
"""The same, with the names that are suspicious only in the target of a write."""
_SETS_VALUE = r"\A(?=(?s:.*?)(?:(?:set|new)-item|\bsp\s|\breg\S{0,5}\s++add\b|setvalue))(?s:.*?)"
_LAST_PARTS = {
    r"(?<!nt\\)(?:currentversion|policies\\explorer)(?!\\?\w)": (
        "run(?:once(?:ex)?|services(?:once)?)?"
    ),
    rf"{_SETS_VALUE}\bwinlogon\b": "shell|userinit",
    rf"{_SETS_VALUE}\\(?:services|session manager|currentversion\\windows)\b": (
        "bootexecute|imagepath|servicedll|failurecommand|appinit_dlls"
    ),
}
"""Common words that complete an autostart key or value, by what the script must also contain."""
_QUOTED = r"""'[^'\n]*+'|"(?:`.|[^"\n])*+\""""
_COMMENT = r"(?<![^\s;({])(?:<\#(?s:.*?)(?:\#>|\Z)|\#.*)"
_BATCH_COMMENT = r"(?:^|&)[ \t@]*+(?:rem\b|::).*"
_LITERAL = re.compile(rf"""{_QUOTED}|[^\s'",;=()|&]++""")
_PLAIN_ARGUMENTS = r"""[ \t](?:'[^'\n]*+'|"(?:(?!\$\()[^"\n])*+"|[^'"\n;|&(){}\#])*+"""
_CANNOT_WRITE = rf"""(?:^|(?<=[;({{&]))[ \t@]*+    # the result does not lead to the key,
    (?: test-path | remove-item\w*+ | get-itempropertyvalue | write-(?:host|verbose|warning)
      | \w++-clustercheckpoint | reg(?:\.exe)?[ ]++(?:delete|export) ){_PLAIN_ARGUMENTS}
    | (?:^|;[ ]*+)(?:get-itemproperty|gp|reg(?:\.exe)?[ ]++query)    # or is only printed
      (?![^;\n]*\s-(?:ov|outv)){_PLAIN_ARGUMENTS}(?=[;\#]|$)(?!\s*+\|)"""
"""A command that neither writes to the key in its arguments nor passes it to another command."""
_WRITES_VALUE = re.compile(r"(?:set|new)-itemproperty|set-item|reg|set-gp\w*registryvalue")
_WRITES_FILE = re.compile(
    r"(?:new|copy|move|rename)-item\w*|(?:set|add)-content|sc|out-file|tee-object|xcopy|robocopy"
    r"|invoke-(?:webrequest|restmethod)|start-bitstransfer|expand-archive|set-location"
)
_ONLY_READS = re.compile(r"(?:query|export|save|compare|delete)\s")
_SERVICE_PROGRAM = re.compile(r"""(?:binpath=|-b\w*+:?)\s*+("[^"]*+"(?!\S)|'[^']*+'|\S++)""")
_PLAIN_PROGRAM = re.compile(r"""["']*+[a-z]:(?:\\[\w .()-]++)+(?<=\.exe)["']*+""")
_STARTS_BY_HAND = re.compile(r"""(?:start=|-st\w*+:?)\s*+["']?(?:demand|manual|disabled)\b""")
_COMMAND_LINE = re.compile(r"""(?:commandline|\s-com\w*+)["']?[\s:=,]*+(?:-value[\s:]++)?(\S*+)""")


def may_move_groups(name: str, arguments: str) -> bool:
    """Return whether a command may stop or start the Cluster service, or waits for an operator.

    >>> may_move_groups("net", "stop spooler"), may_move_groups("stop-service", "$name")
    (False, True)
    """
    if name in {"read-host", "pause", "choice"} or (name == "set" and arguments.startswith("/p")):
        return True
    if name in {"net", "sc"}:
        verb = _SERVICE_VERB.match(arguments)
        return verb is not None and bool(verb[1]) and not names_other_service(verb[1])
    is_control = name == "taskkill" or _CONTROLS_SERVICE.fullmatch(name)
    return bool(is_control) and not names_other_service(arguments)


def names_other_service(arguments: str) -> bool:
    """Return whether some arguments literally name services, none of which is the cluster's."""
    words = iter(_WORD.findall(re.split(r"\s[0-9*]?>", arguments)[0]))
    names = []
    for word in words:
        if word[0] not in "-/":
            names.append(word)
        elif not (_NAME_OPTION.fullmatch(word) or _SWITCH.fullmatch(word)):
            next(words, None)  # the value of another option
    is_literal = bool(names) and all(map(_OTHER_NAME.fullmatch, names))
    return is_literal and not any(map(_OF_THE_CLUSTER.search, names))


def runs_code_later(name: str, arguments: str) -> bool:
    """Return whether a command arranges for code to run that the review has not read.

    The exception is the application itself: a resource that runs a plain program, or a service
    with a plain program that starts only on request. The report lists that assumption.
    """
    if name in {"new-service", "set-service"} or (name == "sc" and "=" in arguments):
        return _service_runs_code(name, arguments)
    if name in {"cluster", "set-clusterparameter"} or name.startswith("add-clustergeneric"):
        line = _COMMAND_LINE.search(f" {arguments}")
        is_unknown = line and (re.search("[$%@]", line[1]) or _RUNS_CODE.search(arguments))
        return bool(is_unknown) or "scriptfilepath" in arguments or name.endswith("scriptrole")
    if _WRITES_VALUE.fullmatch(name) and not _ONLY_READS.match(arguments):
        # Whatever reads a value that names a script is likely to run it.
        return bool(_AUTOSTART.search(arguments) or _RUNS_CODE.search(arguments))
    target = arguments if _WRITES_FILE.fullmatch(name) else arguments.partition(">")[2]
    return _AUTOSTART.search(target) is not None


def lines_with_autostart_key(code: str, *, is_batch: bool) -> Iterator[int]:
    r"""Yield the number of each line of a script with a literal that names an autostart key.

    A literal can reach a write through a parameter, a pipeline or a table. The review does not
    follow those, so the position of the literal does not matter.

    >>> [*lines_with_autostart_key("cls\nsave currentversion/run", is_batch=False)]
    [2]
    """
    comment = _BATCH_COMMENT if is_batch else _COMMENT
    # Strings are matched too, because nothing inside them is a comment or a command.
    code = re.sub(
        rf"(?mx)({_QUOTED})|{comment}|{_CANNOT_WRITE}",
        lambda found: found[1] or "\n" * found[0].count("\n"),
        code,
    )
    # Undo escapes and concatenation. PowerShell also accepts slashes and repeated separators.
    code = re.sub(r"[\\/]++", r"\\", re.sub(r"""[`^]|['"] *+\+ *+['"]""", "", code))
    words = "|".join(word for start, word in _LAST_PARTS.items() if re.search(start, code))
    last_part = re.compile(rf"(?:(?:[$%!{{.][^\\]*+)?\\)?(?:{words or '(?!)'})\\?")
    for number, line in enumerate(code.split("\n"), 1):
        literals = (literal.strip("'\"}") for literal in _LITERAL.findall(line))
        if _AUTOSTART_KEY.search(line) or any(map(last_part.fullmatch, literals)):
            yield number


def _service_runs_code(name: str, arguments: str) -> bool:
    program = _SERVICE_PROGRAM.search(arguments)
    if program is None:
        return name == "new-service" or "command=" in arguments
    is_plain = _PLAIN_PROGRAM.fullmatch(program[1]) and not _RUNS_CODE.search(program[1])
    is_default = arguments.startswith("create") and "start=" not in arguments
    return not (is_plain and (is_default or _STARTS_BY_HAND.search(arguments)))
