r"""The words in which people tell of settings that came back, vanished, or differ between nodes.

A phrase is a regular expression over text in small letters. In it `~` stands for up to three words,
and a word in capitals for those that `WORDS` lists. What one phrase covers is not looked at again:
"won't start" is no start, and "failover cluster" no failover. So their order matters.
"""

from enum import StrEnum
from typing import Final

from clusckpt.design.explain.timelines import Cause


class Sign(StrEnum):
    """What a phrase tells."""

    NAME = "name"
    """A name or a noun that only sounds as if something had happened."""
    ALTERNATES = "alternates"
    """Whichever node is repaired, the other one breaks."""
    UNMOVED = "unmoved"
    """Nothing was started or moved, or it happens at intervals."""
    BACK = "back"
    """The service went back to the node where it had been."""
    MISSING = "missing"
    """Something is not there."""
    WRONG = "wrong"
    """A setting has an old or a wrong value, or another one than elsewhere."""
    FAILS = "fails"
    """Something does not work."""
    MOVE = "move"
    """The service went to another node."""
    RUNNING = "running"
    """The service was running."""
    STOPPED = "stopped"
    """The service was stopped."""
    REBOOT = "reboot"
    """A node was started again; nobody says whether the service went to another one."""
    START = "start"
    """The service was started."""
    CHANGE = "change"
    """Somebody changed something."""
    RIGHT = "right"
    """Something is as it should be."""


WORDS: Final = {
    "NODE": "nodes?|servers?|machines?|box(?:es)?|hosts?|computers?|members?|side|one",
    "OTHER": (
        "other|second|2nd|another|passive|standby|idle|inactive|next|remaining|secondary|partner|"
        "neighbou?r|new"
    ),
    "FIRST": "first|1st|original|old|former|previous|primary|active|one",
    "OLD": "old|previous|original|former|stale|outdated|earlier|wrong|default|bad|ancient",
    "WHOSE": (
        "the|its|their|our|my|his|an?|some|this|that|these|those|all|every|both|it|them|what|"
        "everything"
    ),
    "WHO": (
        r"i|we|you|he|she|they|admin\w*|colleague|somebody|someone|vendor|dba|consultant|installer|"
        "script|tool|wizard|team|engineer|and|to|just|then|after|by|have|had|when"
    ),
    "BE": "is|are|was|were|be|been|gets?|got|stays?|looks?|seems?",
    "GO": (
        r"go|goes|going|went|gone|come|comes|coming|came|jump\w*|chang\w+|turn\w*|switch\w*|sets?|"
        r"put|puts|return\w*|gets?|got|fell|falls?|snap\w*|is|are|was|were|have|has|had"
    ),
    "MADE": (
        "(?:chang|edit|correct|modif|add|enabl|disabl|configur|updat|enter|replac|repair|restor|"
        "remov|delet|appl|import|adjust|tun|tweak|rais|lower|increas|reduc|renam|creat|fix|switch|"
        "reset|turn|unlock|install|uninstall|patch|upgrad|alter|amend|mov|extend|point|ticked|"
        "rotat|renew|doubl|halv|clear|set)(?:e|ed|d|ied|ing|ies|es|s|y|ted|ting|ched)?"
    ),
    "SET": r"set|put|typed?|gave|give|ran|run|made|make|wrote|write|pick|chose|choose|bump\w*|load",
    "MOVED": (
        "mov|migrat|switch|swap|transfer|relocat|flip|drain|push|shift|land|jump|bring|brought|"
        "start|run|ran|com|came|activat|go|went"
    ),
    "SETTING": r"settings?|changes?|edits?|values?|config\w*|options?|parameters?|entr\w+",
    "WORK": (
        "start|come|came|coming|go|boot|run|work|load|open|connect|accept|respond|read|decrypt|"
        "launch|able|get|log|authenticat|initiali|use|verif|bind|listen|turn|stay up"
    ),
    "HAPPEN": "re-?start|re-?boot|fail(?:ed|ing)?[ -]?over|mov|switch",
    "REPAIR": "fix|repair|mend|restor|cur|correct|re-?enter",
    "BREAKS": (
        "(?:breaks?|kills?|ruins?|spoils?|is broken|stops|fails|loses|complains|can not|"
        "has (?:the same|it|that|lost))"
    ),
    "KEPT": (
        "stick|stay|persist|surviv|last|hold|kept|keep|sav|remember|preserv|retain|follow|carri|"
        "carry|replicat|sync|propagat|copied|come along|come with|come over|move with|arriv|appl|"
        "take effect"
    ),
}

PHRASES: Final[tuple[tuple[Sign, tuple[str, ...]], ...]] = (
    (
        Sign.NAME,
        (
            r"fail-?over[- ](?:cluster\w*(?: manager| instance)?|instance|manager|role)s?",
            r"start-?up (?:type|mode|param\w*|option|account|flag|script|argument|setting|line)s?",
            r"start (?:type|mode|param\w*|menu)s?|error logs?",
            r"back(?:ed|ing)?[ -]?(?:it |them )?ups?",
            r"(?:is|are|says?|shows?|to|as|one|still) (?:en|dis)abled(?! again)",
            r"(?:starts?|comes? (?:up|online)|runs?) (?:anyway|all the same|nevertheless)",
            r"(?:do|should|must|need|can|how) (?:i|we)(?: \w+){0,3}",
            r"(?<=[.!?] )(?:is|are|could|might|did) [\w ]+(?=\?)",  # a guess, and no fact
            r"(?:no|not)(?: been)? (?:HAPPEN)\w*(?: \w+)? (?:yet|since|so far)",
        ),
    ),
    (
        Sign.ALTERNATES,
        (
            r"(?:whichever|whatever|no matter which|every) NODE WHO \w+",
            r"again,? in (?:either|each|both) directions?",
            r"ping-?pong\w*|back and forth|see-?saw\w*|tak\w+ turns|whack-?a-?mole",
            r"(?:then|and|but|,|after that) (?:it is )?(?:the )?OTHER(?: NODE)?(?: \w+)? BREAKS",
            r"REPAIR\w*~ (?:one|either|this|here)\b.{0,40}\bBREAKS\b.{0,20}\bOTHER",
            r"REPAIR\w*~ on \w+(?: \w+)? BREAKS",
        ),
    ),
    (
        Sign.UNMOVED,
        (
            r"by (?:itself|themselves)|on (?:its|their) own|out of (?:the blue|nowhere)",
            r"(?:nobody|nothing|no ?one|neither|without|never)~ (?:HAPPEN)(?:ed|ing|e|d|s)?",
            r"(?:no|not)(?: been| any| a)? (?:HAPPEN)(?:ed|ing|e|d|s)?",
            r"every (?:\d+|few|couple|hour|half|day|night|morning|evening|other|so often)\w*",
            r"every (?:ninety|minute|week|monday|sunday|now and then)\w*",
            r"(?:once|twice|several times|\d+ times) (?:an?|per|every|each) \w+",
            r"at \d+(?::\d\d)? ?(?:am|pm|o'clock)|each (?:night|morning|day|hour)",
            r"hourly|daily|nightly|periodic\w*|random\w*|at intervals|constantly|all the time",
            (
                r"(?:after|within|in) (?:about |around |roughly )?(?:an?|a few|some|half an|\d+) "
                r"(?:minutes?|hours?|mins?|while)"
            ),
            r"for a while|gpupdate",
        ),
    ),
    (
        Sign.BACK,
        (
            r"fail(?:s|ed|ing|ure)?[ -]?back",
            (
                r"(?:MOVED|return|swing|roll|put)\w*~ back (?!to the OLD one)(?:to|on|onto|over)?"
                r"(?: the| our)?(?: \w+)? ?NODE"
            ),
            (
                r"back (?:on|onto|to(?! (?:the |our )?OLD(?! node| server| host))) "
                r"(?:the |our )?(?:FIRST|node)(?: NODE)?(?! SETTING| password| port| path)"
            ),
            r"back (?:on|to|onto) (?:node |server |host )?[a-z][\w-]*\d",
            r"(?:GO) back,? (?:and )?(?:the )?FIRST NODE",
            r"return\w* to (?:the )?FIRST NODE|(?:mov|migrat|swing)\w*(?: it| the \w+)? back",
        ),
    ),
    (
        Sign.MISSING,
        (
            r"(?:can|could|did|does|do|will) not (?:\w+ )?(?:find|locate|see)",
            r"(?:unable|fail(?:s|ed)?) to (?:find|locate)",
            r"missing|vanish\w*|disappear\w*|gone|not (?:there|present)",
            r"nowhere to be (?:found|seen)",
            r"no longer (?:there|exists?|present)|(?:do|does|did) not exist|nothing (?:left|there)",
            r"BE (?:now |just |all )?(?:empty|blank|absent|wiped|erased|cleared)",
            r"no (?:such )?(?:key|value|entry|trace)|BE not on (?:the )?(?:OTHER )?NODE",
        ),
    ),
    (
        Sign.WRONG,
        (
            r"(?:revert|overwr[io]t|reappear|resurrect|clobber|discard|flip-?flop|toggl)\w*",
            r"undo|undone|undoes|undid|(?:roll|rolls|rolled) back|resets?(?: itself)?",
            r"GO~ back(?! (?:up|on ?line))|back (?:to|at|again)|keeps~ back",
            r"OLD\b.{0,30}\b(?:again|back|return\w*|in place|once more)",
            r"BE (?:the |all |still )?(?:OLD|incorrect|different)(?: again)?|wrong again",
            (
                r"(?:to|has|have|had|with|shows?|uses?|using|reads?|got|get|see|saw|on|still)"
                r"(?: WHOSE)?(?: \w+)? OLD SETTING"
            ),
            (
                r"(?:to|in|has|have|had|with|shows?|uses?|using|got|get|see|saw|at|still)"
                r"(?: the| its| on the)? OLD"
            ),
            r"(?:do|does|did|will|would|BE) not (?:\w+ )?(?:KEPT)\w*",
            r"(?:no longer|never) (?:\w+ )?(?:KEPT)\w*",
            (
                r"(?:los[te]|loses|losing|forg[eo]ts?|forgotten|drops?|dropped|ignor\w+|eats?|ate|"
                r"swallow\w*|throws? away) (?:\w+ )?WHOSE"
            ),
            r"SETTING~ (?:lost|differs?)|BE lost|(?:not the same|out of sync|differs?)",
            (
                r"(?:chang|switch|flip|turn|jump|swap)\w*~ "
                r"(?:every|each|whenever|depending|between|with the)"
            ),
            r"(?:went|chang\w+|switch\w*|turn\w*|jump\w*) from",
            r"keeps? (?:on )?(?:chang|com|go|get|being|return|switch|flip|turn|reset)\w*",
            r"still (?:\w+ )?(?:en|dis)abled|(?:gets?|got|being|been|becomes?) (?:en|dis)abled",
            r"(?:gets?|got|being) (?:chang|set|clear|wip|delet|remov|replac|switch|turn)\w*",
            r"(?:en|dis)abled again|(?:there|here|present|exists?|on|off|in place) again",
            r"wrong|incorrect|outdated|stale|mixed up|messed up|corrupt\w*|suddenly \w+",
            r"OLD (?:SETTING|one|port|path|password|name)s? (?:is|are|was|were|shows?|appears?)",
            r"from (?:last|yesterday|before|\w+ (?:days?|weeks?|months?|years?) ago)",
        ),
    ),
    (
        Sign.FAILS,
        (
            (
                r"(?:can|could|did|does|do|will|would|BE|has|have) (?:not|never)(?: \w+)? "
                r"(?:WORK)\w*(?: up| online)?"
            ),
            r"(?:refus\w+|unable|fail(?:s|ed|ing)?|declin\w+) to \w+(?: online)?",
            r"(?:no longer|stop(?:s|ped)?|quits?) (?:WORK)\w*|(?:out of|no) (?:order|luck)",
            r"stops? (?=by itself|on its own)|(?:the )?same again",
            r"the same (?:problem|message|complaint|story|thing|\W\w+)",
        ),
    ),
    (
        Sign.MOVE,
        (
            r"fail(?:s|ed|ing|ure)?[ -]?overs?|switch(?:es|ed|ing)?[ -]?overs?",
            r"t[ao]k(?:e|es|ing|en)?[ -]?over|took over",
            (
                r"(?:MOVED)\w*~(?: \w+)? (?:to|on|onto|over|up on) (?:the |an? |our |its )?"
                r"OTHER(?: NODE)?"
            ),
            r"(?:MOVED)\w*~ (?:to|onto) (?:node|server|host)[ -]?\w+",
            r"(?:role|service|group|instance|it) (?:lands?|moves?|comes? up) on",
            (
                r"(?:mov|migrat|relocat|drain|evacuat)\w* (?:the |our |a )?(?:\w+ )?"
                r"(?:group|role|instance|node)s?"
            ),
            r"(?:it|group|role|service|instance) moves?d?",
            r"(?:chang(?:es?|ed|ing)|switch(?:es)?) (?:of )?(?:NODE|sides|owners?)",
            r"(?:ran|runs|started?|came up) there",
            r"on (?:the |our )?OTHER NODE,? it (?:starts|runs|comes up|listens|uses)",
            r"(?:node|host|machine)~ (?:crash\w*|died|dies|(?:went|goes) down|lost power)",
            r"blue.?screen\w*",
            r"(?:lost|losing) (?:a|one|the) node|rolling (?:update|upgrade|reboot)",
            r"(?:on the OTHER NODE now|to the OTHER NODE)",
        ),
    ),
    (
        Sign.FAILS,
        (
            (
                r"(?<!while it )(?:goes|went|go|BE|remains?|ends? up|ended up|into?) (?:a |in )?"
                r"(?:failed|down|dead|broken|useless)"
            ),
            r"crash\w*|errors?|failures?|fail(?:s|ed|ing)?(?![ -]?(?:over|back))",
            r"br[eo]ak(?:s|ing)?|broken?|died|dies|stuck|outage|locked|complain\w*",
            r"(?:ask|prompt)\w* (?:\w+ )?for",
        ),
    ),
    (
        Sign.RUNNING,
        (
            r"(?:while|with)~ (?:online|running|live|in use|in production)|when~ BE running",
            r"(?:on|in) the fly|live system|without stopping",
        ),
    ),
    (
        Sign.STOPPED,
        (
            r"(?:while|when|with)~ (?:offline|stopped|down|not running|shut down|off)",
            r"(?:took|take|taking|brought|bring|bringing|put)~ (?:offline|down)",
            r"BE (?:offline|stopped)|(?:during|in) (?:the |a |our )?maintenance",
            (
                r"(?:i|we|and|to|it|tool|wizard|installer|dba) (?:stop|shut)(?:s|ped|ping|ting)?"
                r"(?: down)?"
            ),
            r"(?:stop|shut)(?:ped|ping|ting) (?:down )?WHOSE",
        ),
    ),
    (
        Sign.REBOOT,
        (
            r"(?:nodes?|hosts?|machines?|computers?)~ (?:re-?boot|re-?start)\w*",
            r"(?:re-?boot|re-?start)\w*(?: of)?(?: the| a| both| all)? (?:nodes?|hosts?|machines?)",
        ),
    ),
    (
        Sign.START,
        (
            r"(?:re-?)?start(?:s|ed|ing|up)?|re-?boot\w*|boot(?:s|ed|ing)?",
            r"(?:bring|brought|bringing|take|took|taking|GO)~(?: \w+)? on ?line",
            r"back on ?line|online again|bring~ up|comes? up|came up|launch\w*|bounc(?:e|ed|ing)",
            r"(?:try|tried|trying) (?:it )?(?:again|once more)",
            r"(?:each|every|next) (?:try|attempt)",
            r"power(?:ed|ing)?[ -](?:on|cycl\w+|up|cut|outage|failure)",
            r"(?:once|when|as soon as) \w+ \w+ on",
        ),
    ),
    (
        Sign.CHANGE,
        (
            r"(?:WHO)(?: \w+)? (?:MADE|SET)",
            r"MADE (?:WHOSE|new)",
            r"(?:the|our|my|this|an?) (?:change|edit|fix|correction|tweak|repair)",
            r"(?:the|our|my|this|an?) new (?:SETTING|port|path|password|address)",
        ),
    ),
    (
        Sign.RIGHT,
        (
            (
                r"(?:work(?:s|ed|ing)?|run(?:s|ning)?|ran|BE|all|it|there)(?: \w+)? "
                r"(?:fine|ok|okay|good|correct|right|well|perfect\w*|happy|normal\w*|great)"
            ),
            r"work(?:s|ed)|no problem|as (?:it|they) should|sticks|fine",
        ),
    ),
)

APART: Final = (
    r"(?:on|at|from|in) (?:the |that )?(?:first|1st|one|this)\b.{0,80}\bOTHER",
    r"on ([a-z]+[ -]?)(?:\d+|[ab])\b.{0,200}\b\1(?:\d+|[ab])",
    r"(?:here|there)\b.{0,40}\b(?:here|there|other NODE|other)",
    r"only on (?:the |one |this )?(?:FIRST |\w+ )?(?:NODE|\w*\d)",
    r"between (?:the |our )?(?:two |both )?NODE|depend\w* on (?:which|what|where|the) \w+",
    r"(?:both|two) NODE~ (?:different|disagree|differ)",
    r"(?:do|can) not see~ on the OTHER NODE(?!.*(?:fail|mov))",
    r"(?:OTHER) NODE~ (?:has|have|does not)|OTHER(?: NODE)?~ (?:still|says|shows)",
    r"only (?:while|when|if|as long as) .{0,40}\bon (?:the )?(?:FIRST|OTHER|\w*\d)",
)
"""Two nodes are told apart."""

_IDLE: Final = "(?:passive|standby|inactive|idle|wrong|non-active) NODE"
_ENDS: Final = r"(?:but|and|is|are|not|still|on)\b"
_ANEW: Final = r"(?:re-?creat|re-?add|rebuil)\w*"
_CLUSTER: Final = r"(?:cluster (?:config\w*|database|hive)|system state|clusdb|quorum|the cluster)"
_HARMED: Final = r"(?:replac|format|lost|corrupt|swapp|rebuil|wip|died)\w*"

CIRCUMSTANCES: Final = {
    Cause.STARTED_OUTSIDE: (
        r"net start|sqlservr(?:\.exe)?|outside (?:of )?the cluster",
        r"start\w*~ (?:by hand|(?:from|in|with|at) (?:the |a )?(?:command|services))",
    ),
    Cause.CHANGED_ELSEWHERE: (
        rf"(?:MADE|SET)(?: (?!{_ENDS})[\w-]+){{0,7}} on (?:the|a|our) {_IDLE}",
        rf"(?:patch|updat|upgrad)\w* the {_IDLE}|on the {_IDLE},? (?:i|we) (?:MADE|SET)",
        r"NODE (?:that|which|where)~ (?:did|does|BE) not (?:own|host|run|active)\w*",
    ),
    Cause.RESOURCE_ANEW: (
        rf"{_ANEW}~(?: \w+)? (?:resource|role)s?|(?:resource|role)s?~ {_ANEW}",
        r"(?:delet|remov|drop)\w*~(?: \w+)? (?:resource|role)s?\b.{0,50}(?:creat|add|made|buil)\w*",
    ),
    Cause.OLD_BACKUP: (
        rf"restor\w*(?: of)?(?: WHOSE)? {_CLUSTER}|{_CLUSTER} (?:BE restored|restore(?! ?[sd]))",
        r"authoritative restore",
    ),
    Cause.COPY_LOST: (
        rf"(?:{_HARMED}|new)~ quorum (?:disk|drive|lun)|quorum (?:disk|drive|lun)~ {_HARMED}",
        r"(?:checkpoint|cpt) files?~ (?:missing|gone|lost|deleted|not be found|not found)",
    ),
    Cause.BOUND: (
        r"(?:tied|bound|locked|specific) to~ (?:hardware|machine|computer|host|node)|dpapi",
        r"(?:hardware|machine|node|host)[- ](?:bound|locked|specific)",
    ),
    Cause.OTHER_VIEW: (r"32[- ]?bit|x86|wow6432node",),
}
"""What is told beside the timeline, and points to a cause; the model has the last word."""

_NAMED: Final = r"((?:node|server) [a-d1-9]|[a-z][a-z-]*\d+)"
CHANGED_ON: Final = (
    rf"(?:WHO) (?:MADE|SET)(?: (?!{_ENDS})\w+){{0,7}} on {_NAMED}",
    rf"on (?:to )?{_NAMED},? (?:and|i|we) (?:MADE|SET)",
)
RUNNING_ON: Final = (rf"was (?:running|online|active) on {_NAMED}",)
"""The names of the node where something was changed, and of that where the service was."""
