"""Classify each command by its effect on key collisions, for scripts, batch files and transcripts.

`effect_of` decides. The commands of a cluster are listed here, and the harmless ones of Windows in
`harmless_commands.txt`. Any other command may change anything. Sources: the FailoverClusters module
reference, and the help of cluster.exe in Windows Server 2003.
"""

import re
from enum import IntEnum, auto
from functools import cache
from importlib import resources
from typing import Final

from clusckpt.importers.aliases import ALIASES
from clusckpt.importers.cluster_call import ClusterCall, Switch, parse_call
from clusckpt.importers.indirect_effects import may_move_groups, runs_code_later


class Effect(IntEnum):
    """What a command can change. Each effect includes the earlier ones."""

    HARMLESS = auto()
    STARTS = auto()
    """It can move or start a group, which turns a collision into a loss."""
    DEPENDENCIES = auto()
    """It edits dependencies. That matters only if they decide where a group can run."""
    PLACEMENT = auto()
    """It can change where resources run: their groups, their possible owners or the nodes."""
    NAMES = auto()
    """It can rename a resource, so that a later command acts on another one than it seems to."""
    CHECKPOINTS = auto()
    LATER_CODE = auto()
    """It arranges for other code to run, which can change anything."""


NOT_KNOWN: Final = {
    Effect.DEPENDENCIES: "the command may change where resources run",
    Effect.PLACEMENT: "the command may change where resources run",
    Effect.NAMES: "the command may rename a resource or a group",
    Effect.CHECKPOINTS: "the command may change checkpoints",
    Effect.LATER_CODE: "the command arranges for code to run later, which may change checkpoints",
}
"""The reason in the report of a command that is not applied, for each effect that needs one."""


def _cmdlets(effect: Effect, **nouns: str) -> dict[str, Effect]:
    """Classify the nouns of each verb. A noun is written without `Cluster`, and `-` is no noun."""
    return {
        f"{verb}-cluster{noun.strip('-').lower()}": effect
        for verb, names in nouns.items()
        for noun in names.split()
    }


APPLIED: Final = {
    **_cmdlets(
        Effect.CHECKPOINTS,
        add="Checkpoint GenericApplicationRole GenericServiceRole",
        remove="Checkpoint",
    ),
    **_cmdlets(
        Effect.PLACEMENT,
        add="Resource FileServerRole GenericScriptRole iSCSITargetServerRole "
        "ScaleOutFileServerRole ServerRole",
        remove="Group Resource",
        set="OwnerNode",
    ),
}
"""The cmdlets of a script that the review applies to the design, if it knows their arguments."""

CMDLETS: Final = {
    **APPLIED,
    **_cmdlets(
        Effect.HARMLESS,
        add="Disk ExcludedAdapter Group GroupSetDependency GroupToAffinityRule GroupToSet "
        "ResourceType SharedVolumeToAffinityRule VirtualMachineRole "
        "VMMonitoredItem",
        block="Access",
        clear="DiskReservation",
        get="- Access AffinityRule AvailableDisk Checkpoint Credential DiagnosticInfo "
        "ExcludedAdapter FaultDomain FaultDomainXML Group GroupSet GroupSetDependency Log Network "
        "NetworkInterface Node OwnerNode Parameter Quorum Resource ResourceDependency "
        "ResourceDependencyReport ResourceType SharedVolume SharedVolumeState StorageSpacesDirect "
        "VMMonitoredItem",
        grant="Access",
        move="SharedVolume",
        new="AffinityRule FaultDomain GroupSet NameAccount",
        remove="Access AffinityRule ExcludedAdapter FaultDomain GroupFromAffinityRule GroupFromSet "
        "GroupSet GroupSetDependency SharedVolumeFromAffinityRule "
        "VMMonitoredItem",
        repair="NameAccount StorageSpacesDirect",
        reset="VMMonitoredState",
        resume="Resource",
        set="AffinityRule ExcludedAdapter FaultDomain FaultDomainXML GroupSet Log Parameter Quorum "
        "StorageSpacesDirect StorageSpacesDirectDisk",
        stop="- Group Resource",
        suspend="Resource",
        test="-",
        update="FunctionalLevel IPResource NetworkNameResource VirtualMachineConfiguration",
    ),
    **dict.fromkeys(("test-workgroupcluster", "test-workgroupclusterremoting"), Effect.HARMLESS),
    **_cmdlets(
        Effect.STARTS,
        move="Group VirtualMachineRole",
        resume="Node",
        start="- Group Node Resource",
        stop="Node",
        suspend="Node",
        test="ResourceFailure",
    ),
    **_cmdlets(
        Effect.DEPENDENCIES,
        add="ResourceDependency",
        remove="ResourceDependency",
        set="ResourceDependency",
    ),
    **_cmdlets(
        Effect.PLACEMENT,
        add="Node SharedVolume",
        clear="Node",
        disable="StorageSpacesDirect",
        enable="StorageSpacesDirect",
        move="Resource",
        new="-",
        remove="- Node ResourceType SharedVolume",
    ),
}
"""The cmdlets of the FailoverClusters module."""

_OTHER_COMMANDS: Final = {
    **dict.fromkeys(("restart-computer", "stop-computer", "shutdown"), Effect.STARTS),
    # These create or remove only storage resources, or nodes.
    **dict.fromkeys(
        "enable-clusters2d disable-clusters2d new-volume new-virtualdisk new-storagepool "  # noqa: SIM905
        "remove-virtualdisk remove-storagepool add-workgroupclusternode new-workgroupcluster "
        "remove-workgroupclusternode remove-workgroupcluster".split(),
        Effect.PLACEMENT,
    ),
}

_LISTS = "? help status stat properties prop privproperties priv listowners list"
_SWITCHES = {
    "resource": {
        Effect.HARMLESS: f"{_LISTS} offline off wait checkpoints checkpoint check "
        "cryptocheckpoints cryptocheckpoint cryptocheck listdependencies listdep adddependency "
        "adddep removedependency removedep maintenance maint node group type separate "
        "registerdns regdns",
        Effect.DEPENDENCIES: "setdependencies setdependency setdep",
        Effect.STARTS: "online on fail",
        Effect.PLACEMENT: "addowner removeowner create delete moveto move",
        Effect.NAMES: "rename ren",
        Effect.CHECKPOINTS: "addcheckpoints addcheckpoint addcheck removecheckpoints "
        "removecheckpoint removecheck addcryptocheckpoints addcryptocheckpoint addcryptocheck "
        "removecryptocheckpoints removecryptocheckpoint removecryptocheck",
    },
    "group": {
        Effect.HARMLESS: f"{_LISTS} offline off wait create setowners node",
        Effect.STARTS: "online on moveto move",
        Effect.PLACEMENT: "delete",
        Effect.NAMES: "rename ren",
    },
    "node": {
        Effect.HARMLESS: f"{_LISTS} pause resume wait listinterfaces listint",
        Effect.STARTS: "start stop",
        Effect.PLACEMENT: "evict forcecleanup force",
    },
    "": {
        Effect.HARMLESS: f"{_LISTS} version ver listnetpriority listinterfaces listint gen "
        "generate copy span size level quorumresource quorum path maxlogsize setfailureactions "
        "setnetpriority changepassword rename ren",
        Effect.PLACEMENT: "create add addnodes delete destroy",
    },
}
SWITCHES: Final = {
    (kind, switch): effect
    for kind, effects in _SWITCHES.items()
    for effect, switches in effects.items()
    for switch in switches.split()
}
"""The switches of cluster.exe, by the kind of object. The kind is "" for all other objects."""

_MAX_LINE: Final = 10_000
"""A longer line that is not parsed may change anything."""
_OF_WINDOWS = re.compile(r"|\w[\w.-]*+|.*\\sys(?:tem32|native|wow64)")
"""No folder, the name of a module, or the system folder."""
_BLOCK = re.compile(r"(?:(?!\s-f)[^{])*?[\s:]\{")
"""Arguments with a block, and without -FilePath before it."""
_BLOCK_IN_VARIABLE = re.compile(r"-(?:scriptblock|process)[ :]++[$(]")
_RUNS_BLOCK = frozenset({"invoke-command", "start-job", "foreach", "foreach-object"})
_PROPERTY_NAME = r"""(?P<quote>['"]?)
    (?: name | id | state | owner(?:nodes?|group) | (?:resource|group|quorum)?type | clusterobject
      | cluster | description | (?:display|full|node|base|computer|machine|friendly)name | status
      | value | key | count | length | path | priority | dependencyexpression | (?:quorum)?resource
      | sharedvolumeinfo | (?:ip)?address | addressmask | node | network | role | metric | domain
      | antiaffinityclassnames | autofailbacktype | failover(?:period|threshold) | defaultowner
      | failbackwindow(?:start|end) | persistentstate | iscore(?:group|resource) | characteristics
      | restart(?:action|delay|period|threshold) | (?:pending|deadlock)timeout | separatemonitor
      | (?:is|looks)alivepollinterval | retryperiodonfailure | maintenancemode | statusinformation
      | (?:node|dynamic)weight | (?:node)?drain(?:status|target) | (?:major|minor)?version
      | buildnumber | size | driveletter | extension | starttype | lastwritetime | message
    )(?P=quote)"""
"""What ForEach may read by name. Any other name may be that of a method, which it would call."""
_MEMBER_NAME = re.compile(rf"(?:-m\w*+[\s:]++)?{_PROPERTY_NAME}", re.VERBOSE)
READS_PROPERTY: Final = re.compile(rf"\.foreac[h_]\(\s*+{_PROPERTY_NAME}\s*+\)", re.VERBOSE)
"""The method, also as it is respelled for the parser. A second argument would set the property."""
_IMPORTS = frozenset({"import-module", "using", "add-type"})
_IMPORT = re.compile(
    r"""namespace[ ].* | -assemblyname[ ][^-]*+    # these load no code of the user
    | (?:module[ ]|-name[ ])?(?P<modules>[\w'",. -]+?)(?:[ ]-.*)?""",
    re.VERBOSE,
)

# Writes to the registry, which holds the cluster database.
_WRITES_ITEM = re.compile(r"(?:set|new|remove|rename|copy|move|clear)-item\w*|reg")
_REG_READS = re.compile(r"(?:query|export|save|compare)\s")
_EXPORT = re.compile(rf"\breg(?:\.exe)? ++{_REG_READS.pattern}\s*+\S++")
_REDIRECTS = re.compile(r"(?:alias|function):|\s-inputo|^\s*+(?:import|restore|load)\s")
_DATABASE = re.compile(r"(?:hklm|hkey_local_machine):?\\+(?:0\.)?cluster(?![\w.-]| \w)")
_LITERAL_PATH = re.compile(r"(?:\b[a-z]:|hk\w++:?)\\\w")

_INSTALLS_UPDATES = re.compile(r"(?:^|\s)(?:-(?:ins|autor|sched)|@)")

_HARMLESS_METHOD = re.compile(
    r"""to(?:string|array|chararray|list|(?:lower|upper)(?:invariant)?)       # of strings and lists
    | trim(?:start|end)? | pad(?:left|right) | substring | (?:last)?indexof(?:any)? | compare(?:to)?
    | contains(?:key|value)? | (?:starts|ends)with | split | replace | equals | where
    | is(?:match|inrole|nullorempty|nullorwhitespace)
    | get(?:type|enumerator|hashcode|bytes|string|addressbytes|current|networkcredential|files)
    | refresh | update | close | dispose | waitforstatus                      # of handles
    | open(?:sub|base|remotebase)key | get(?:value(?:names|kind)?|subkeynames)  # of registry keys
    | add(?:second|minute|hour|day)s | subtract                               # of dates
    | to(?:universaltime|localtime|filetime|datetime|(?:short|long)(?:date|time)string)
    | get(?:related|relationships|propertyvalue|possibleowners|preferredowners|dependencies)?
    | get(?:registry|crypto)checkpoints | getgrouptype                        # of WMI
    """,
    re.VERBOSE,
)
_STARTING_METHOD = re.compile(
    r"bringonline|movetonewnode\w*|failresource|drain|read(?:key|line)|promptforchoice"
)
"""Methods of the MSCluster WMI classes, and those that wait for an operator."""

# Text that is not parsed: prose, transcripts, and lines with a syntax error.
_SENTENCE = re.compile(
    r"""(?!(?i:rem|echo|net|reg|cluster)\b)      # no command,
    [A-Z][A-Za-z']*+(?![-.]\w)                   # but a capitalized word,
    .*?(?:[.:!?,]\Z|(?:\s[a-z']++){2})           # then final punctuation or two plain words
    """,
    re.VERBOSE,
)
_ARGUMENT = re.compile(r"[$%]|\s[-/]\w|\.(?:ps1|bat|cmd|exe)\b")
_STRING = re.compile(r"""'[^']*+'|"(?:[^"$]|\$(?!\())*+"|\s#.*""")
_COMMAND = re.compile(
    r"""(?:^|[;|{(&]|\$[\w:]++\s*+=)\s*+     # where a command can start
    (?P<call>[&.]\s++(?!\{)|(?<=&)\s*+(?=["'$(]))?
    (?P<name>(?(call)\S|[a-z.\\%])[^\s;|{}()=,]*+)(?!\s*+=)""",
    re.VERBOSE,
)
_CLEARLY_CODE = re.compile(r"iex|wmic|call|[^ ]*\.(?:ps1|bat|cmd|vbs|exe)")
_CMDLET = re.compile(r"(?<![\w$-])[a-z]++-cluster\w*+(?![.-]\w)")
_HELP = re.compile(r"\bget-help (?:-name )?[\w-]++", re.IGNORECASE)
_CLUSTER_EXE = re.compile(
    r"""(?: (?P<in_path>\\cluster)
      | (?P<as_value>-(?:\w*name|value|property|label|description)[ :]++["']?cluster)
      | (?<![\w$-])cluster(?:\.exe)? ) ["']?\s
    (?P<arguments>[^|&;`)}\n]*+)""",
    re.VERBOSE,
)
_METHOD_CALL = re.compile(r"[\w)\]]\.(\w++)\(")
_PROPERTY = re.compile(r"[\w)\]]\.(\$?\w++)\s*+[-+]?=(?!=)")


@cache
def _harmless() -> tuple[frozenset[str], frozenset[str]]:
    """Return the modules and the commands of `harmless_commands.txt`, in lower case."""
    text = resources.files(__package__).joinpath("harmless_commands.txt").read_text("utf-8")
    words = re.sub("#.*", "", text).lower().split()
    modules = {word.removesuffix(":") for word in words if word.endswith(":")}
    return frozenset({*modules, "failoverclusters"}), frozenset(w for w in words if w[-1] != ":")


@cache
def _verbs() -> frozenset[str]:
    return frozenset(name.partition("-")[0] for name in _harmless()[1] if "-" in name)


def command_name(written: str) -> str:
    r"""Return the name of a command in lower case, without quotes, folder or module.

    Only a program of Windows loses its `.exe`, so that no other is taken for a listed command.

    >>> command_name(r'"%windir%\system32\Net.exe"'), command_name(r"D:\Tools\net")
    ('net', 'net.exe')
    """
    folder, _, name = written.strip("'\"").lower().replace("/", "\\").rpartition("\\")
    if name in {"cluster", "cluster.exe"} or _OF_WINDOWS.fullmatch(folder):
        stem = name.removesuffix(".exe")
        is_alias = stem in ALIASES and stem not in {"curl", "fc", "sort", "where"}
        return name if "-" in name or is_alias else stem
    return name if "." in name else f"{name}.exe"


def effect_of(name: str, arguments: str = "", *, near_database: bool = False) -> Effect:
    r"""Return what a command can change.

    Args:
        name: its `command_name`.
        arguments: the text after the name.
        near_database: whether its script `names_database`, which a variable may then hold.

    >>> effect_of("new-item", r"C:\Logs").name, effect_of("cluster", "res A /move:G").name
    ('HARMLESS', 'PLACEMENT')
    >>> effect_of("reg", "import a.reg").name, effect_of("msiexec").name
    ('CHECKPOINTS', 'CHECKPOINTS')
    """
    name = ALIASES.get(name, name)
    text = arguments.lower().strip()
    if name not in APPLIED and runs_code_later(name, text):
        return Effect.LATER_CODE
    if name == "cluster":
        return _effect_of_call(parse_call(arguments))
    if listed := CMDLETS.get(name) or _OTHER_COMMANDS.get(name):
        return listed
    if not _is_harmless(name, text, near_database=near_database):
        return Effect.CHECKPOINTS
    return Effect.STARTS if may_move_groups(name, text) else Effect.HARMLESS


def _is_harmless(name: str, arguments: str, *, near_database: bool) -> bool:
    modules, commands = _harmless()
    if name in _RUNS_BLOCK:  # the code in the block is classified on its own
        is_loop = name == "foreach" and re.match(r"\(\$\w++ in ", arguments)
        has_block = _BLOCK.match(f" {arguments}") and not _BLOCK_IN_VARIABLE.search(arguments)
        return bool(is_loop or has_block or _MEMBER_NAME.fullmatch(arguments))
    if name in _IMPORTS:
        named = _IMPORT.fullmatch(arguments)
        return named is not None and {*re.findall(r"[\w.-]++", named["modules"] or "")} <= modules
    if _WRITES_ITEM.fullmatch(name) and not _REG_READS.match(arguments):
        may_be_database = near_database and not _LITERAL_PATH.search(arguments)
        return not (_REDIRECTS.search(arguments) or names_database(arguments) or may_be_database)
    is_update = name in {"get-windowsupdate", "get-wulist"} and _INSTALLS_UPDATES.search(arguments)
    return (name in commands or name.startswith("get-dba")) and not is_update


def _effect_of_call(call: ClusterCall) -> Effect:
    # Only `cluster resource` has switches for checkpoints. A variable can hold any switch.
    unknown = Effect.NAMES if call.kind in {"group", "node"} else Effect.CHECKPOINTS
    if not call.switches:
        has_variable = any(re.search("[$%@(]", name) for name in call.names)
        return unknown if has_variable else Effect.HARMLESS

    def of_switch(switch: Switch) -> Effect:
        if any(operand[0] in "$%@(" and "=" not in operand for operand in switch.operands):
            return unknown
        assigned = {word.lower().partition("=")[0] for word in (switch.value, *switch.operands)}
        if call.kind and switch.name.startswith("prop") and "name" in assigned:
            return Effect.NAMES
        return SWITCHES.get((call.kind, switch.name), unknown)

    return max(map(of_switch, call.switches))


def effect_of_method(name: str) -> Effect:
    """Return what a method can change, if its object may belong to a cluster."""
    if _STARTING_METHOD.fullmatch(name.lower()):
        return Effect.STARTS
    return Effect.HARMLESS if _HARMLESS_METHOD.fullmatch(name.lower()) else Effect.CHECKPOINTS


def effect_of_assignment(name: str) -> Effect:
    """Return what setting a property can change. No property holds checkpoints or owners."""
    is_other = re.fullmatch(r"\w++", name) and name.lower() != "name"
    return Effect.HARMLESS if is_other else Effect.NAMES


def names_database(text: str) -> bool:
    """Return whether a text names the key of the cluster database, except to export or query it."""
    return _DATABASE.search(_EXPORT.sub("", text.lower())) is not None


def is_sentence(text: str) -> bool:
    """Return whether a line of pasted text or Markdown is prose, and not a command with arguments.

    >>> is_sentence("Then run:"), is_sentence("Configure Billing"), is_sentence("Setup /a b c d")
    (True, False, False)
    """
    return bool(_SENTENCE.match(text)) and not _ARGUMENT.search(text)


def without_help_topics(text: str) -> str:
    """Return text without the commands that are only looked up.

    >>> without_help_topics("Get-Help Add-ClusterCheckpoint")
    'get-help'
    """
    return _HELP.sub("get-help", text)


def named_effects(text: str) -> dict[str, Effect]:
    """Return the cluster commands that are named anywhere in a text and need a report."""
    text = without_help_topics(text.lower().replace("`\n", " "))
    found = {name: CMDLETS[name] for name in _CMDLET.findall(text) if name in CMDLETS}
    for in_path, as_value, arguments in _CLUSTER_EXE.findall(text):
        call = parse_call(arguments)
        # A key or a folder can have the same name, as in `reg query HKLM\Cluster /s`.
        is_program = call.kind or any(("", switch.name) in SWITCHES for switch in call.switches)
        # So can the value of a parameter, as in `-Name "Cluster" -Value 1`.
        if call.switches and (is_program or not (in_path or as_value)):
            found[f"cluster {arguments}"] = effect_of("cluster", arguments)
    return {command: effect for command, effect in found.items() if effect in NOT_KNOWN}


def effects_in(line: str, *, is_command: bool) -> dict[str, Effect]:
    """Return the commands that need a report in a line that is not parsed, with their arguments.

    Unless the line `is_command`, only the words that look like cmdlets or scripts are commands.
    """
    line = READS_PROPERTY.sub("", line.lower().strip())
    if len(line) > _MAX_LINE:
        return {line: Effect.CHECKPOINTS}
    code = "" if line.startswith("#") else _STRING.sub(lambda m: "'" * len(m[0]), line)
    found = named_effects(code)
    for match in _COMMAND.finditer(code):
        length = len(re.split("[;|]", code[match.end() :], maxsplit=1)[0])
        name = command_name(line[match.start("name") : match.end()])
        arguments = line[match.end() : match.end() + length]
        is_cmdlet = "-" in name and name.partition("-")[0] in _verbs()
        is_cmdlet |= name in ALIASES and _ARGUMENT.search(arguments) is not None
        if is_command or is_cmdlet or match["call"] is not None or _CLEARLY_CODE.fullmatch(name):
            found[name + arguments] = effect_of(name, arguments)
    found |= {f".{name}": effect_of_method(name) for name in _METHOD_CALL.findall(code)}
    found |= {f".{name}": effect_of_assignment(name) for name in _PROPERTY.findall(code)}
    return {command: effect for command, effect in found.items() if effect in NOT_KNOWN}
