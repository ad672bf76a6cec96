"""The numbers in `docs/reference/limits.md` are those in the code."""

import re
from pathlib import Path

from clusckpt.design.collisions import conflicts
from clusckpt.design.fleet import discovery
from clusckpt.design.plans import replay as plan_replay
from clusckpt.design.repairs import verification
from clusckpt.design.review import analysis, findings
from clusckpt.design.review.formats import markdown, page, sarif
from clusckpt.design.review.report import document
from clusckpt.explain import free_text, traces
from clusckpt.files.syntax import json_text, source_text, tokens, toml_text, yaml_text
from clusckpt.importers.hives import reg_text
from clusckpt.importers.logs import collector
from clusckpt.importers.powershell import clixml, values, variables
from clusckpt.importers.powershell.syntax import MAX_DEPTH
from clusckpt.oracle.common import candidates
from clusckpt.oracle.following.follower import MAX_VIOLATIONS
from clusckpt.testkit.systems import rpc
from clusckpt_model import names
from clusckpt_model.registry import tree
from clusckpt_proofs.queries import bounded, design

PAGE = Path(__file__).resolve().parents[3] / "docs" / "reference" / "limits.md"
LIMITS = {
    "Size of a file that is read at once, in MiB": source_text.FILE_LIMIT // 2**20,
    "Characters in one line of a trace": source_text.LINE_LIMIT,
    "Nesting depth of JSON or YAML": tokens.DEPTH_LIMIT,
    "Commas in a JSON document": json_text.COMMA_LIMIT,
    "Values in a YAML document": yaml_text.VALUE_LIMIT,
    "Characters in a TOML reading": toml_text.TEXT_LIMIT,
    "Characters in one line of TOML": toml_text.LINE_LIMIT,
    "Elements in a CLIXML file": clixml.ELEMENT_LIMIT,
    "Nesting depth of CLIXML": clixml.DEPTH_LIMIT,
    "Levels in the syntax tree of a script (a block takes 3 to 20)": MAX_DEPTH,
    "Items in an array of a script, or loop passes around one command": values.MAX_VALUES,
    "Characters in one value of a script": values.MAX_LENGTH,
    "Variable look-ups and loop passes in one script": variables.MAX_STEPS,
    "Lines in a `.reg` file": reg_text.MAX_LINES,
    "Relevant entries in one log": collector.MAX_KEPT,
    "Files of one cluster in a fleet": discovery.MAX_FILES,
    "Characters in one component of a key path": tree.MAX_KEY_NAME_LENGTH,
    "Characters in a value name": tree.MAX_VALUE_NAME_LENGTH,
    "Levels in a key path (Windows allows 512)": names.MAX_LEVELS,
    "Bytes in one adapter message": rpc.MAX_LINE_BYTES,
    "Possible states": candidates.MAX_CANDIDATES,
    "Violations in one trace": MAX_VIOLATIONS,
    "Trace lines that `explain` searches": traces.MAX_LINES,
    "Characters of free text for `explain`": free_text.MAX_LENGTH,
    "Nodes, resources or keys in `prove --scope`": bounded.MAX_SIZE,
    "Pairs of overlapping roots": conflicts.MAX_OVERLAPS,
    "Collisions in the simulation of node failures": analysis.MAX_CONFLICTS,
    "Findings in a design that gets repairs": findings.MAX_REPAIRS,
    "Findings with a witness": document.MAX_WITNESSES,
    "Collisions listed for one finding": document.MAX_CONFLICTS,
    "Dependents of a resource in a repair replay": verification.MAX_DEPENDENTS,
    "States in a repair replay": plan_replay.MAX_STATES,
    "Resources that `prove --design` asks about": design.MAX_SELECTED,
    "Checkpoints in the record of an HTML report": page.MAX_ROWS,
    "Findings in an HTML report": page.MAX_FINDINGS,
    "Findings in a Markdown report": markdown.MAX_FINDINGS,
    "Results in a SARIF report": sarif.MAX_RESULTS,
}


def test_documented_limits_match_the_code():
    rows = re.findall(r"^\| (.+?) \| ([\d,]+) \|", PAGE.read_text(encoding="utf-8"), re.MULTILINE)

    assert {label: int(number.replace(",", "")) for label, number in rows} == LIMITS
