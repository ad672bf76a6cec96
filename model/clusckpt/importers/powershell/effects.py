"""Classify each command by its effect on key collisions, for scripts, batch files and transcripts.

A command is harmless if it cannot give a resource a checkpoint, or let a group run on another node.
Whatever the tables do not list is not known. Sources: the FailoverClusters module reference, and
the help of cluster.exe in Windows Server 2003.
"""

import re
from collections.abc import Iterator
from enum import Enum, auto
from typing import Final


class Effect(Enum):
    """How the review treats a command."""

    APPLIED = auto()
    HARMLESS = auto()
    NOT_KNOWN = auto()


def _cmdlets(effect: Effect, **nouns: str) -> dict[str, Effect]:
    """Classify the nouns of each verb. A noun is written without `Cluster`, and `-` is no noun."""
    return {
        f"{verb}-cluster{noun.strip('-').lower()}": effect
        for verb, names in nouns.items()
        for noun in names.split()
    }


CMDLETS: Final = {
    **_cmdlets(
        Effect.APPLIED,
        add="Checkpoint Resource FileServerRole GenericApplicationRole GenericScriptRole "
        "GenericServiceRole iSCSITargetServerRole ScaleOutFileServerRole ServerRole",
        remove="Checkpoint Group Resource",
        set="OwnerNode",
    ),
    **_cmdlets(
        Effect.HARMLESS,
        add="Disk ExcludedAdapter Group GroupSetDependency GroupToAffinityRule GroupToSet "
        "ResourceDependency ResourceType SharedVolumeToAffinityRule VirtualMachineRole "
        "VMMonitoredItem",
        block="Access",
        clear="DiskReservation",
        get="- Access AffinityRule AvailableDisk Checkpoint Credential DiagnosticInfo "
        "ExcludedAdapter FaultDomain FaultDomainXML Group GroupSet GroupSetDependency Log Network "
        "NetworkInterface Node OwnerNode Parameter Quorum Resource ResourceDependency "
        "ResourceDependencyReport ResourceType SharedVolume SharedVolumeState StorageSpacesDirect "
        "VMMonitoredItem",
        grant="Access",
        move="Group SharedVolume VirtualMachineRole",
        new="AffinityRule FaultDomain GroupSet NameAccount",
        remove="Access AffinityRule ExcludedAdapter FaultDomain GroupFromAffinityRule GroupFromSet "
        "GroupSet GroupSetDependency ResourceDependency SharedVolumeFromAffinityRule "
        "VMMonitoredItem",
        repair="NameAccount StorageSpacesDirect",
        reset="VMMonitoredState",
        resume="Node Resource",
        set="AffinityRule ExcludedAdapter FaultDomain FaultDomainXML GroupSet Log Parameter "
        "ResourceDependency StorageSpacesDirect StorageSpacesDirectDisk",
        start="- Group Node Resource",
        stop="- Group Node Resource",
        suspend="Node Resource",
        test="- ResourceFailure",
        update="FunctionalLevel IPResource NetworkNameResource VirtualMachineConfiguration",
    ),
    **dict.fromkeys(("test-workgroupcluster", "test-workgroupclusterremoting"), Effect.HARMLESS),
    **_cmdlets(
        Effect.NOT_KNOWN,
        add="Node SharedVolume",
        clear="Node",
        disable="StorageSpacesDirect",
        enable="StorageSpacesDirect",
        move="Resource",
        new="-",
        remove="- Node ResourceType SharedVolume",
        set="Quorum",
    ),
}

_LISTS = "? help status stat properties prop privproperties priv listowners list"
_STATES = "online on offline off wait"
_SWITCHES = {
    "resource": {
        Effect.APPLIED: "addcheckpoints addcheckpoint addcheck removecheckpoints removecheckpoint "
        "removecheck addcryptocheckpoints addcryptocheckpoint addcryptocheck "
        "removecryptocheckpoints removecryptocheckpoint removecryptocheck addowner removeowner "
        "create delete",
        Effect.HARMLESS: f"{_LISTS} {_STATES} fail checkpoints checkpoint check cryptocheckpoints "
        "cryptocheckpoint cryptocheck listdependencies listdep adddependency adddep "
        "removedependency removedep maintenance maint node group type separate",
        Effect.NOT_KNOWN: "moveto move rename ren",
    },
    "group": {
        Effect.HARMLESS: f"{_LISTS} {_STATES} create moveto move setowners node",
        Effect.NOT_KNOWN: "delete rename ren",
    },
    "node": {
        Effect.HARMLESS: f"{_LISTS} pause resume start stop wait listinterfaces listint",
        Effect.NOT_KNOWN: "evict forcecleanup force",
    },
    "": {
        Effect.HARMLESS: f"{_LISTS} version ver listnetpriority listinterfaces listint gen",
        Effect.NOT_KNOWN: "create add addnodes delete destroy rename ren quorumresource quorum "
        "setfailureactions registeradminext unregisteradminext changepassword setnetpriority",
    },
}
SWITCHES: Final = {
    (noun, switch): effect
    for noun, effects in _SWITCHES.items()
    for effect, switches in effects.items()
    for switch in switches.split()
}
"""The switches of cluster.exe, by the kind of object. The kind is "" for all other objects."""

_OTHER_HARMLESS = re.compile(
    r"(?:get|test|write|out|format|select|sort|where|foreach|group|measure|compare|tee|read|wait"
    r"|join|split|resolve|export|convert\w*)-\w+|import-(?:csv|clixml|\w*certificate|\w*datafile)"
    r"|(?!invoke)\w+-(?:item\w*|content|service|location|variable|object|member|acl|sleep|host|strictmode"
    r"|transcript|executionpolicy|(?:ps|cim)session\w*|eventlog|timespan|guid|archive|computer"
    r"|temporaryfile|\w*certificate|windows\w*feature|disk|partition|volume|psdrive"
    r"|(?:net|dns|smb|local|web(?!request))\w+|ad(?:user|group|computer|object)\w*)|stop-process"
    r"|[%?]|foreach|where|select|sort|group|measure|tee|f[lt]|echo|write|cls|sleep|cd|pushd|popd"
    r"|dir|ls|gci|gi|gp|gc|cat|type|ni|sp|rp|ri|rm|del|erase|cp|copy|mv|move|ren|md|mkdir|rd|rmdir"
    r"|gwmi|gcim|gsv|reg|net|sc|netsh|icacls|robocopy|xcopy|setspn|ping|ipconfig|hostname|whoami"
    r"|find|findstr|timeout|clusckpt|exit|return|throw|break|continue|param"
    r"|rem|set|setlocal|endlocal|goto|pause|shift|title|color|chcp"
)
"""The commands of PowerShell and Windows that neither change a cluster nor run other code."""
_HARMLESS_METHOD = re.compile(
    r"(?:get|to|trim|is|pad|sub|index|lastindex|compare)\w*|contains\w*|(?:starts|ends)with"
    r"|split|replace|equals|where|refresh|close|dispose|waitforstatus|add(?:second|minute|hour|day)s"
)
NOT_MODELLED: Final = "the command may change the cluster, and its effect is not known"

_SENTENCE = re.compile(
    r"(?!(?i:rem|echo|net|reg|cluster)\b)[A-Z][A-Za-z']*+(?![-.]\w).*?(?:[.:!?,]\Z|(?:\s[a-z']++){2})"
)
_ARGUMENT = re.compile(r"[$%]|\s[-/]\w|\.(?:ps1|bat|cmd|exe)\b")
_CMDLET = re.compile(r"(?<![\w-])(?!get-|test-)[a-z]++-cluster\w*+(?![.-]\w)")
_VERBS = {cmdlet.partition("-")[0] for cmdlet in CMDLETS} | {"rename", "invoke"}
_CLUSTER_EXE = re.compile(r"""(?<![\w$-])cluster(?:\.exe)?["']?\s([^|&;\n]*+)""")
_WORD = re.compile(r"""(?:"[^"]*+"|'[^']*+'|[^\s/])++|/(?:"[^"]*+"|[^\s/])*+""")
_SWITCH = re.compile(r"/(?!cluster:)|-[a-z]++:")
_NOUNS = {"res": "resource", "resource": "resource", "group": "group", "node": "node"}
_DATABASE_KEY = re.compile(r"(?:hklm|hkey_local_machine):?\\+(?:0\.)?cluster")
_DATABASE = re.compile(rf"{_DATABASE_KEY.pattern}(?![\w.-]| \w)")
_READS = re.compile(r"\s*+(?:\S++ ?= ?)?+\(?(?:reg(?:\.exe)? (?:query|export|save)|get-|test-|dir)")
_WRITES = re.compile(r"\b(?:set|new|remove|copy|rename)-|\breg\S*+ (?:add|delete)")
_RUNS_CODE = re.compile(
    r"(?:^|[;|{(=])\s*+(?:[&.]\s|call\s|(?:iex|invoke-(?:expression|\w++method)|set-wmiinstance"
    r"|(?:set|remove)-ciminstance|remove-wmiobject|icim|iwmi|wmic)\b)|[\w)\]]\.\w++\s*+[-+]?=(?!=)"
    r"|(?<![\w-])(?!export-clusterdesign)[\w-]++\.(?:ps1|bat|cmd|vbs)\b"
)
_FOR_GROUP = re.compile(r"(?:get-clustergroup[^|;]*+\|\s*+set-|set-[^|;]*\s-g)[^|;]*+$")
_SETS_CONSOLE = re.compile(r"\$host\.[\w.]++ ?=[^;|]*+")
_METHOD_CALL = re.compile(r"[\w)\]]\.(\w++)\(")
_QUOTED = re.compile(r"""'[^']*+'|"[^"]*+\"""")


def is_harmless(name: str) -> bool:
    """Return whether a command, in lower case, is harmless whatever its arguments are.

    >>> is_harmless("start-clustergroup"), is_harmless("new-item"), is_harmless("msiexec")
    (True, True, False)
    """
    if name in CMDLETS:
        return CMDLETS[name] is Effect.HARMLESS
    return _OTHER_HARMLESS.fullmatch(name) is not None


def is_sentence(text: str) -> bool:
    """Return whether a line is prose, and not a command with arguments.

    >>> is_sentence("Then run:"), is_sentence("Configure Billing"), is_sentence("Setup /a b c d")
    (True, False, False)
    """
    return bool(_SENTENCE.match(text)) and not _ARGUMENT.search(text)


def is_harmless_method(name: str) -> bool:
    """Return whether a method leaves even a cluster object unchanged."""
    return _HARMLESS_METHOD.fullmatch(name.lower()) is not None


def changing_switches(arguments: str) -> list[str]:
    """Return the switches of a cluster.exe call that are not harmless, without their values.

    >>> changing_switches("res A /addowner:N1 /online"), changing_switches("group A /move")
    (['/addowner'], [])
    """
    words = [word.strip("'\"") or word for word in _WORD.findall(arguments.lower())]
    noun = next((_NOUNS[word] for word in words[:2] if word in _NOUNS), "")
    switches = [word.partition(":")[0].rstrip(")}`'\"") for word in words if _SWITCH.match(word)]
    found = [s for s in switches if SWITCHES.get((noun, s[1:])) is not Effect.HARMLESS]
    last = next((i for i, word in enumerate(words) if i and _SWITCH.match(word)), len(words))
    has_more = "=" in arguments or any(word[0] in "$%@(" for word in words[last:])
    if switches and has_more and not found and not any(s.startswith("/priv") for s in switches):
        found.append("/properties")
    return found


def changing_commands(text: str) -> Iterator[str]:
    """Yield the cluster cmdlets and switches in a line that are not harmless, wherever they are."""
    text = text.lower().replace("`\n", " ")
    if "cluster" not in text:
        return
    for name in _CMDLET.findall(text):
        if name.partition("-")[0] in _VERBS and CMDLETS.get(name) is not Effect.HARMLESS:
            yield name
    for arguments in _CLUSTER_EXE.findall(_DATABASE_KEY.sub("", text)):
        yield from changing_switches(arguments)
    if _DATABASE.search(text) and (_WRITES.search(text) or not _READS.match(text)):
        yield "the cluster database"


def runs_other_code(line: str) -> bool:
    """Return whether a line that is not parsed calls a script or a method, or sets a property."""
    code = _QUOTED.sub(lambda text: text[0] if ".ps1" in text[0] else "''", line.lower())
    return bool(_RUNS_CODE.search(code)) or not all(
        map(is_harmless_method, _METHOD_CALL.findall(code))
    )


def unapplied_commands(line: str) -> list[str]:
    """Return the changes in a command line of a transcript that the review does not apply.

    A transcript applies checkpoint commands. A new resource matters only once it has a checkpoint.
    """
    line = line.strip().lower()
    if line.startswith("#") or _SETS_CONSOLE.fullmatch(line):
        return []
    found = [
        name
        for name in changing_commands(line)
        if "check" not in name
        and not (name == "set-clusterownernode" and _FOR_GROUP.match(line))
        and not (name.startswith("add-") and CMDLETS.get(name) is Effect.APPLIED)
    ]
    if runs_other_code(line):
        found.append("other code")
    return found
