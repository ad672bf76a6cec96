"""Render the repairs of a review as a unified diff of the design file, for `patch`.

Only repaired values change, and each keeps its quoting style. Comments, order, indentation and line
endings are preserved.
"""

import json
import re
from collections.abc import Container, Iterable, Iterator, Sequence
from difflib import unified_diff
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from clusckpt.design.repairs.repair import OWNERS_REFUSED, cautions
from clusckpt.design.review.formats.summary import open_findings
from clusckpt.files.documents import is_json
from clusckpt.files.keys.written_keys import read_key
from clusckpt.files.syntax.json_text import json_tokens
from clusckpt.files.syntax.locations import scalars
from clusckpt.files.syntax.source_text import has_bad_bytes, read_source
from clusckpt.files.syntax.tokens import Token
from clusckpt.files.syntax.yaml_text import yaml_tokens
from clusckpt.messages.text import escaped, listed
from clusckpt_model.names import fold, is_under
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
from clusckpt_spec.formats.review import Repair, ReviewDocument

BYTE_ORDER_MARK: Final = "\ufeff"

NEEDS_QUOTES: Final = re.compile(
    r"[\[\]{},#:'\"]|^[\s&*!|>%@`?-]|\s$|^[\d+.~][^\\]*$|^(?i:true|false|null)$"
)
"""Matches text that may be unsafe as an unquoted YAML scalar."""

NO_END_OF_LINE: Final = "\n\\ No newline at end of file\n"

_KEEP_APART: Final = (
    "Do not export a design or a script together with the output, because a repair would take its "
    "proposals for real. The text report lists the changes to make in the design.\n"
)


class Edit(NamedTuple):
    """Replacement text for the range from `start` to `end`."""

    start: int
    end: int
    text: str


def diff(review: ReviewDocument, files: Sequence[str], outputs: Sequence[str] = ()) -> str:
    """Return the diff for the repairs of all unaccepted findings, or "" if nothing changes.

    A diff needs a single `clusckpt-cluster/1` file. For other input, the result explains how to
    create one.

    Args:
        review: the review.
        files: the files that its design was read from.
        outputs: those of them that are the cluster's output, if others propose something.
    """
    repairs = [item.repair for item in open_findings(review) if item.repair is not None]
    if not any(repair.names or repair.owners for repair in repairs):
        return ""
    if 0 < len(outputs) < len(files):
        # The usual name may be that of the design, which the export would overwrite.
        return (
            _conversion_help(outputs, "the cluster's output", "cluster-export.json") + _KEEP_APART
        )
    raw = read_source(files[0])
    if len(files) > 1 or CLUSTER_FORMAT.encode() not in raw or has_bad_bytes(raw):
        return _conversion_help(files)
    before = raw.decode()
    mark = BYTE_ORDER_MARK if before.startswith(BYTE_ORDER_MARK) else ""
    after = before.removeprefix(mark)
    for edit in sorted(_edits(after, files[0], repairs), reverse=True):
        after = after[: edit.start] + edit.text + after[edit.end :]
    if not (patch := _unified(before, mark + after, files[0])):
        return _conversion_help(files)
    # `patch` and `git apply` ignore text before the first header.
    notes = dict.fromkeys(text for repair in repairs for text in cautions(repair.costs))
    return "".join(f"# {escaped(text)}\n" for text in notes) + patch


def left_out(review: ReviewDocument) -> Iterator[str]:
    """Yield a line for each finding that can lose data, and that the diff does not repair."""
    for finding in open_findings(review):
        if finding.repair and finding.repair.refusal:
            shared = f"{listed(finding.resources)} share {listed(finding.roots)}"
            yield escaped(
                f"not repaired: {shared} ({finding.fingerprint}): {finding.repair.refusal}"
            )


def renamed_instead(review: ReviewDocument) -> Iterator[str]:
    """Yield a line for each finding that gets new names, although other owners were asked for."""
    for finding in open_findings(review):
        if finding.repair and finding.repair.names:
            reasons = (cost for cost in finding.repair.costs if cost.startswith(OWNERS_REFUSED))
            why = next(reasons, "Other possible owners alone do not repair it.")
            yield escaped(
                f"the repair renames a key for {listed(finding.resources)} instead. {why}"
            )


def _conversion_help(
    files: Iterable[str], what: str = "this design", target: str = "design.json"
) -> str:
    arguments = " ".join(map(escaped, files))
    return (
        f"A diff needs a design that was read from a single UTF-8 file in the {CLUSTER_FORMAT} "
        f"format. To convert {what}:\n  clusckpt export {arguments} --to cluster --output "
        f"{target}\n  clusckpt review {target} --format diff\nTo repair the cluster itself, "
        "generate a script with --format powershell.\n"
    )


def _unified(before: str, after: str, path: str) -> str:
    """Return a unified diff in which, as for `patch`, only a line feed ends a line."""
    # A name with spaces in it ends with a tab.
    name = f"{_patch_path(path)}\t"
    lines = unified_diff(_lines(before), _lines(after), name, name)
    return "".join(line if line.endswith("\n") else line + NO_END_OF_LINE for line in lines)


def _patch_path(path: str) -> str:
    """Make a path relative to the working directory if possible; `patch` rejects absolute paths."""
    here = Path.cwd()
    full = Path(path).absolute()
    name = full.relative_to(here).as_posix() if full.is_relative_to(here) else path
    return name if name.isprintable() and not name.startswith('"') else json.dumps(name)


def _lines(text: str) -> list[str]:
    return re.findall(r"[^\n]*\n|[^\n]+", text)


def _edits(text: str, path: str, repairs: Iterable[Repair]) -> Iterator[Edit]:
    """Yield the edits that apply the repairs to the text of a design."""
    values = dict(scalars((json_tokens if is_json(text) else yaml_tokens)(text, path)))
    names = {
        location[1]: fold(str(step.value))
        for location, step in values.items()
        if location[:1] + location[2:] == ("resources", "name")
    }
    renamed: dict[tuple[str, str], str] = {}
    kept: dict[str, set[str]] = {}
    targets: dict[str, str] = {}
    for repair in repairs:
        targets |= {fold(change.group): change.owner for change in repair.owners if change.owner}
        renamed |= {(fold(change.resource), change.before): change.after for change in repair.names}
        kept |= {fold(change.resource): set(map(fold, change.after)) for change in repair.owners}
    owners: dict[str, list[Token]] = {}
    for location, step in values.items():
        match location:
            case ("resources", place, "registry_checkpoints", _, "key") | (
                "resources",
                place,
                "registry_checkpoints" | "crypto_checkpoints",
                _,
            ) if new := renamed.get((names[place], read_key(str(step.value)).key)):
                yield _replace_value(text, step, new)
            case "resources", place, "possible_owners", _ if names[place] in kept:
                owners.setdefault(names[place], []).append(step)
            case "resources", place, "required_keys", _, *field if field != ["view"]:
                # The application is configured to use the new name.
                key = read_key(str(step.value)).key
                moved = (
                    after + key[len(before) :]
                    for (name, before), after in renamed.items()
                    if name == names[place] and is_under(before, key)
                )
                yield from (_replace_value(text, step, new) for new in islice(moved, 1))
            case "groups", place, "owner" if step.value is not None:
                if target := targets.get(fold(str(values["groups", place, "name"].value))):
                    yield _replace_value(text, step, target)
    for name, items in owners.items():
        yield from _remove_items(text, items, kept[name])


def _replace_value(text: str, step: Token, new: str) -> Edit:
    """Replace a value, keeping its quoting style unless the new value needs other quotes."""
    old = text[step.start : step.end].rstrip()
    if not new.isprintable():
        written = json.dumps(new)
    elif old.startswith('"'):
        written = json.dumps(new, ensure_ascii=False)
    elif old.startswith("'") or NEEDS_QUOTES.search(new):
        written = "'{}'".format(new.replace("'", "''"))
    else:
        written = new
    return Edit(step.start, step.start + len(old), written)


def _remove_items(text: str, listed: Sequence[Token], kept: Container[str]) -> Iterator[Edit]:
    """Yield the edits that remove list items not in `kept`. At least one item remains."""
    stays = [fold(str(item.value)) in kept for item in listed]
    for index, item in enumerate(listed):
        if stays[index]:
            continue
        if text[: item.start].rstrip().endswith("-"):  # each has a line of its own
            line = text.rfind("\n", 0, item.start) + 1
            yield Edit(line, text.find("\n", item.end) + 1 or len(text), "")
        elif any(stays[index:]):
            yield Edit(item.start, listed[index + 1].start, "")
        else:
            yield Edit(listed[index - 1].end, item.end, "")
