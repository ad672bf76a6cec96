"""Every option of every command, and what each mode of the command does with it.

`in/` is the folder of input files that `option_runs` writes.
"""

from dataclasses import dataclass
from typing import Final, Literal

Treatment = Literal["used", "implied", "unused", "refused"]

_REPORT: Final = {"--format": "json", "--output": "report"}
_RULE: Final = "CKPT-IN-BACKUP"
_QUESTIONS: Final = (
    "--online --on-list --starts --on-owner --owner-right --restore-failed --recreated --crashed "
    "--started-outside --alternates"
)

SAMPLES: Final[dict[str, dict[str, str]]] = {
    "demo": {"--quick": "", "--output": "report"},
    "review": {
        **_REPORT,
        "files": "in/cluster.yaml",
        "--witness": "",
        "--fail": "N1",
        "--repair": "owners",
        "--fail-on": "never",
        "--baseline": "in/baseline.json",
        "--since": "in/cluster-repaired.yaml",
        "--reading": "live-pair",
        "--fleet": "in/fleet",
        "--glob": "*-repaired.yaml",
        "--jobs": "61",
        "--timeout": "7",
        "--scheduler": "mock",
        "--parquet": "",
        "--stand-ins": "names.json",
    },
    "explain": {
        **_REPORT,
        **dict.fromkeys(_QUESTIONS.split(), "yes"),
        "question": "'The node crashed'",
        "--file": "in/cluster.yaml",
        "--setting": "Size",
        "--key": "'Software\\Other'",
        "--service": "Mail",
        "--changed-on": "N7",
        "--running-on": "N8",
        "--then": "reboot",
        "--should-be": "77",
        "--now": "N7=5",
        "--reg": "copy.reg",
    },
    "export": {
        "inputs": "in/wildcard.json",
        "--to": "cluster",
        "--output": "report",
        "--skew": "7",
        "--stand-ins": "names.json",
    },
    "check": {
        **_REPORT,
        "traces": "in/kept.jsonl",
        "--strict": "",
        "--allow-untested": "",
        "--require": _RULE,
        "--reading": "kb174070",
        "--diagnose": "",
        "--slice": "slices",
        "--stand-ins": "names.json",
        "--assume-failures": "",
        "--no-assume-failures": "",
        "--evidence": "",
        "--budget": "2",
    },
    "conform": {
        **_REPORT,
        "command": "adapter",
        "--budget": "3",
        "--rules": _RULE,
        "--require": _RULE,
        "--reading": "kb174070",
        "--artifacts": "found",
        "--keep-going": "",
        "--dry-run": "",
        "--suite": "quick",
        "--key-prefix": "'Software\\Lab'",
        "--timeout": "7",
        "--allow": "crashes",
        "--case": "add-list-delete",
        "--skip": "add-list-delete",
        "--seed": "3",
        "--exclude": "nuls",
        "--shrink": "",
        "--no-shrink": "",
        "--max-shrinks": "5",
        "--database": "programs",
        "--coverage": "",
        "--diff": "in/passed.json in/failed.json",
        "--model": "mscs-page",
        "--console": "answers",
    },
    "vectors": {
        "--list": "",
        "--rule": _RULE,
        "--explain": "{vector}",
        "--check": "",
        "--output": "vectors",
        "--regenerate": "",
    },
    "gallery": {
        **_REPORT,
        "--only": "'skip capture'",
        "--budget": "3",
        "--seed": "3",
        "--jobs": "1",
        "--list": "",
    },
    "rules": {**_REPORT, "identifier": _RULE, "--table": "", "--advice": "", "--full": ""},
    "prove": {
        **_REPORT,
        "--only": _RULE,
        "--reading": "mscs-page",
        "--summary": "",
        "--jobs": "1",
        "--certificates": "certificates",
        "--explain": "{obligation}",
        "--counterexamples": "found",
        "--invariant": "in/query.py",
        "--scope": "1 1 1",
        "--steps": "2",
        "--timeout": "7",
        "--without": "faults",
        "--design": "in/cluster.yaml",
        "--resource": "Payroll",
    },
}
"""A value other than the default for each option. An argument has the name of its parameter."""

ARGUMENT_NAMES: Final = {"command": "COMMAND", "inputs": "FILE"}
"""What a warning calls an argument."""

PRESENTATION: Final = frozenset(
    {"--format", "--output", "--stand-ins", "--jobs", "--scheduler", "--parquet", "--summary"}
    | {"--witness", "--fail", "--repair", "--since", "--diagnose", "--evidence", "--slice"}
    | {"--artifacts", "--coverage", "--certificates", "--full", "--reg"}
)
"""The options that change only what is shown or saved, or where the work is done."""


@dataclass(frozen=True)
class Mode:
    """A command line, and how it treats each option that is added to it.

    Attributes:
        line: the arguments of `clusckpt`.
        used: the options that change the output, or the arguments of the work.
        implied: those that ask for what happens anyway, or add nothing to this input.
        unused: those that a warning names.
        refused: those that give status 2.
        others: the treatment of the rest.
    """

    line: str
    used: str = ""
    implied: str = ""
    unused: str = ""
    refused: str = ""
    others: Treatment = "used"

    def treatment(self, option: str) -> Treatment:
        """Return what the mode must do with an option."""
        kinds: tuple[Treatment, ...] = ("used", "implied", "unused", "refused")
        return next((kind for kind in kinds if option in getattr(self, kind).split()), self.others)


def _review(form: str, *, implied: str = "", unused: str = "", refused: str = "") -> Mode:
    return Mode(
        f"review in/cluster.yaml {form and '--format'} {form}".strip(),
        implied=f"files {implied}",
        unused=unused,
        refused=f"--fleet --glob --jobs --timeout --scheduler --parquet {refused}",
    )


_NOT_FOR_FLEETS: Final = "files --witness --fail --reading --since --stand-ins"
_IN_REPORTS: Final = "--witness --fail --since"
_QUICK_ONLY: Final = "--allow --case --skip"
_RANDOM_ONLY: Final = "--budget --rules --database"
_SYSTEMS: Final = "command --model --console"
_QUERY_LIMITS: Final = "--scope --steps --timeout"
_QUERY_ONLY: Final = "--without --design --resource"

MODES: Final = (
    Mode("demo"),
    *map(_review, ("", "json", "markdown")),
    _review("html", implied="--witness", unused="--since"),
    _review("sarif", unused="--fail --since"),
    *(_review(form, unused=f"{_IN_REPORTS} --repair") for form in ("svg", "dot", "graphml")),
    _review("diff", unused=_IN_REPORTS, refused="--stand-ins"),
    _review("powershell", unused=_IN_REPORTS),
    Mode("review --fleet in/fleet", unused="--repair", refused=f"{_NOT_FOR_FLEETS} --parquet"),
    Mode(
        "review --fleet in/fleet --output results --scheduler mock",
        unused="--jobs",
        refused=_NOT_FOR_FLEETS,
    ),
    Mode("explain --then start", refused="--reg"),
    Mode("explain --then start --changed-on N7 --should-be 1", refused="--reg"),
    Mode(
        "explain --file in/lost.jsonl",
        implied="--online --on-owner --starts --on-list",
        unused="--service --changed-on --running-on --should-be",
        refused="--reg --setting --key",
    ),
    Mode("export --to cluster in/one-resource.json", unused="--skew"),
    Mode("export --to trace in/one-resource.json in/cluster.log"),
    Mode("export --to script", used="--output", others="unused"),
    Mode("check in/kept.jsonl"),
    Mode("check in/kept.jsonl --reading mscs-page", unused="--diagnose"),
    Mode(
        "check in/kept.jsonl --no-assume-failures --format json",
        implied="--diagnose",
        unused="--assume-failures",
    ),
    Mode("check in/wrong.jsonl --reading mscs-page --format junit", unused="--diagnose --evidence"),
    Mode("check in/kept.jsonl --format junit", unused="--diagnose"),
    Mode("check in/kept.jsonl --format html", unused="--diagnose"),
    Mode("conform adapter", implied="--shrink", refused=f"{_QUICK_ONLY} --model --console"),
    Mode(
        "conform --model mscs-page --no-shrink --format junit",
        unused="--timeout --max-shrinks --coverage",
        refused=f"{_QUICK_ONLY} {_SYSTEMS}",
    ),
    Mode(
        "conform --console answers",
        unused="--timeout --seed --shrink --max-shrinks --database",
        refused=f"{_QUICK_ONLY} {_SYSTEMS}",
    ),
    Mode(
        "conform adapter --suite quick",
        unused="--seed --max-shrinks",
        refused=f"{_RANDOM_ONLY} --model --console",
    ),
    Mode(
        "conform --model mscs-page --suite quick --shrink",
        unused="--timeout",
        refused=f"{_RANDOM_ONLY} {_SYSTEMS}",
    ),
    Mode(
        "conform --dry-run",
        used="--output --suite --key-prefix --diff",
        implied=_SYSTEMS,
        refused=_QUICK_ONLY,
        others="unused",
    ),
    Mode(
        "conform --dry-run --suite quick",
        used=f"--output --key-prefix --diff {_QUICK_ONLY}",
        implied=_SYSTEMS,
        refused=_RANDOM_ONLY,
        others="unused",
    ),
    Mode("conform --diff in/passed.json in/failed.json", used="--output", others="unused"),
    Mode("vectors", refused="--regenerate"),
    Mode(f"vectors --rule {_RULE}", implied="--list", refused="--regenerate"),
    Mode("vectors --explain {vector}", unused="--list --rule", refused="--regenerate"),
    Mode("vectors --output vectors", used="--check --regenerate", others="unused"),
    Mode("vectors --check", refused="--regenerate", others="unused"),
    Mode("gallery"),
    Mode("gallery --list", used="--output", others="unused"),
    Mode("rules", unused="--full"),
    Mode("rules 1", refused="identifier --advice"),
    Mode("rules 1 --format json", unused="--full", refused="identifier --advice"),
    Mode("rules A1", unused="--full", refused="identifier --advice --table"),
    Mode("rules --table", unused="--full"),
    Mode("rules --advice", unused="--table --full", refused="identifier"),
    Mode("prove", unused=_QUERY_LIMITS, refused=_QUERY_ONLY),
    Mode("prove --format json", unused=f"{_QUERY_LIMITS} --summary", refused=_QUERY_ONLY),
    Mode(
        "prove --explain {obligation}",
        used="--reading --format --output",
        refused=f"{_QUERY_ONLY} --invariant",
        others="unused",
    ),
    Mode(
        "prove --counterexamples found",
        used="--reading --output --explain --invariant",
        refused=_QUERY_ONLY,
        others="unused",
    ),
    Mode(
        "prove --invariant in/query.py",
        unused="--summary --jobs",
        refused="--only --certificates --explain",
    ),
)

VERDICTS: Final = (
    ("demo", 0),
    ("demo", 1),
    ("review in/cluster-repaired.yaml", 0),
    ("review in/cluster.yaml", 1),
    ("review in/wildcard.json --fail-on advice", 1),
    ("review --fleet in/fleet --glob *-repaired.yaml", 0),
    ("review --fleet in/fleet", 1),
    ("explain --online no --then start", 0),
    ("explain --then failover", 3),
    ("export --to cluster in/cluster.yaml", 0),
    ("export --to trace in/cluster.yaml", 2),
    ("check in/kept.jsonl", 0),
    ("check in/wrong.jsonl", 1),
    (f"check in/kept.jsonl --reading mscs-page --require {_RULE}", 3),
    ("conform adapter", 0),
    ("conform adapter", 1),
    ("conform --diff in/passed.json in/passed.json", 0),
    ("conform --diff in/passed.json in/failed.json", 1),
    ("vectors --check", 0),
    ("vectors --check", 1),
    ("gallery", 0),
    ("gallery", 1),
    ("rules 1", 0),
    ("rules NOPE", 2),
    ("prove", 0),
    ("prove", 1),
    ("prove --invariant in/query.py", 0),
    ("prove --invariant in/query.py", 1),
)
"""Command lines with their exit status. Mocked work succeeds only if the status is 0."""
