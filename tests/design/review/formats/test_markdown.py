"""The Markdown report is complete and puts all input text in code spans or blocks."""

import msgspec
import pytest
from markdown_it import MarkdownIt

from clusckpt.design.review.formats.markdown import code, markdown
from clusckpt_spec.formats.review import Acceptance
from tests.support.design.review.formats.designs import hostile, resource, reviewed, sql_server
from tests.support.pages.traces import HOSTILE

WHOLE = r"""# Checkpoint review of `SQL Server with key management`

**▲ This design can lose data after one node fails**

The review fails.

- ▲ `SQL Server (A)`, `SQL Server (B)` share `SOFTWARE\Microsoft\SQL Server Cryptographic Provider`: can lose data after one node fails.
  Rule CKPT-INSTANCES, fingerprint `5decdab214d7`.
  Witness: `at step 5, restoring SOFTWARE\Microsoft\SQL Server Cryptographic Provider for SQL Server (B) on N1 overwrote the data of SQL Server (A), which was online there; step 5 also captured the wrong data into the stored copy of SQL Server (A). LeftBy is an example value to which each resource writes its own name`
  No repair: `SOFTWARE\Microsoft\SQL Server Cryptographic Provider of SQL Server (B) cannot be renamed: SQL Server expects this name (SQL Server documentation, set-up of extensible key management with Azure Key Vault); the resources cannot be kept on separate nodes while each group keeps at least 2 possible owners for failover`
  - `Possible owners: give SQL Server (A) and SQL Server (B) separate nodes, so that no node can host two of them. A group with fewer than 2 possible owners cannot fail over.`
  - `Anti-affinity: give SQL Server (A) and SQL Server (B) a common name in AntiAffinityClassNames, so that the cluster prefers different nodes for them. This is not a guarantee: two of them can still share a node after a manual move, or when no other node is available.`
  - `Identical contents: if all copies are the same, it does not matter which is restored. Apply every change to each resource while it is online; a resource that misses a change restores the old contents.`
  - `Acceptance: if losing this data is harmless, accept the finding in a baseline (--baseline), with a reason and an expiry date.`

## Warnings and notes

- **An instance checkpoints a key that all instances on a node share**: `SQL Server (A): SOFTWARE\Microsoft\SQL Server Cryptographic Provider`, `SQL Server (B): SOFTWARE\Microsoft\SQL Server Cryptographic Provider`. An instance that comes online replaces this key for every other instance on the node, even those that do not checkpoint it. With a single instance this is harmless, and Microsoft's key management guide requires this checkpoint. Keep the contents the same for all instances, or use possible owners to keep the instances on different nodes. (SQL Server documentation, set-up of extensible key management with Azure Key Vault (for one instance); MsCS "Checkpointing")

## If nodes fail

- `N1`: moves `SQL Server (A) to N2`; collisions `SQL Server (A) and SQL Server (B) on N2`
- `N2`: moves `SQL Server (B) to N1`; collisions `SQL Server (A) and SQL Server (B) on N1`

## No key collision

- `SQL Network Name (A)`
- `SQL Server Agent (A)`
- `SQL Network Name (B)`
- `SQL Server Agent (B)`

## To accept a finding that is harmless, add its entry to the list `accepted` of a --baseline

- `- {fingerprint: "5decdab214d7", severity: one-failure, reason: WHY, until: "YYYY-MM-DD"}`
"""  # noqa: E501 - Markdown as it is written

CROWD = r"""# Checkpoint review of `Example`

**✖ This design can lose data now**

The review fails.

- ✖ 12 resources share `Software\X`: can lose data now.
  Rule CKPT-INSTANCES, fingerprint `54094f731723`.
  - `N1`: `I0`, `I2`, `I4`, `I6`, `I8`, `I10`
  - `N2`: `I1`, `I3`, `I5`, `I7`, `I9`, `I11`
  Witness: `at step 6, restoring Software\X for I10 on N1 overwrote the data of I0, which was online there; step 6 also captured the wrong data into the stored copy of I0. LeftBy is an example value to which each resource writes its own name`

  ```diff
    I1
  - Software\X
  + Software\X (I1)
    I2
  - Software\X
  + Software\X (I2)
    I3
  - Software\X
  + Software\X (I3)
  ```

  and 8 more; use --format json to list all
"""  # noqa: E501 - Markdown as it is written


def test_report_has_verdict_findings_repairs_and_advice() -> None:
    assert markdown(sql_server().document) == WHOLE


@pytest.mark.parametrize(
    "name",
    [
        HOSTILE,
        "`",
        "``` a ``",
        " ` ",
        "a\n# b",
        "<img src=x>",
        "[a](b)",
        "**a**",
        "|",
        "\\",
        "&lt;",
    ],
)
def test_names_are_rendered_as_code_spans(name: str) -> None:
    """A Markdown parser finds one code span with the name, and no other markup."""
    (inline,) = (one for one in MarkdownIt().parse(f"a {code(name)} b") if one.type == "inline")
    kinds = [(one.type, one.content) for one in inline.children or []]

    shown = "".join(one if one.isprintable() else f"\\u{ord(one):04x}" for one in name)
    assert kinds == [("text", "a "), ("code_inline", shown), ("text", " b")]


def test_hostile_names_make_no_markup() -> None:
    """The whole report contains only headings, lists, text and code."""
    name = f"```\n{HOSTILE}\n# title\n<b>"
    tokens = MarkdownIt().parse(markdown(hostile(name).document))
    inline = {child.type for one in tokens for child in one.children or []}

    assert {one.tag for one in tokens} == {"h1", "h2", "p", "ul", "li", "", "code"}
    assert [one.tag for one in tokens].count("h2") == 6  # warnings, node failures, baseline
    assert inline == {"text", "code_inline", "softbreak", "strong_open", "strong_close"}


def test_accepted_findings_are_left_out() -> None:
    """A ticket lists only the work that remains."""
    resources = resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")
    (finding,) = reviewed(*resources).document.findings
    accepted = {finding.fingerprint: Acceptance("never written", "2030-01-01", "now")}

    assert finding.fingerprint in markdown(reviewed(*resources).document)
    assert finding.fingerprint not in markdown(reviewed(*resources, accepted=accepted).document)


def test_long_lists_are_truncated_with_a_count() -> None:
    """A pull request comment has a size limit."""
    document = msgspec.structs.replace(
        sql_server().document, free=tuple(f"R{place}" for place in range(1000))
    )

    told = markdown(document)

    assert "- and 980 more; use `--format json` to list all" in told
    assert told.endswith(
        "For the complete lists, run:\n\n"
        f"  ```\n  clusckpt review --format json {document.files[0]}\n  ```\n"
    )
    assert "For the complete lists" not in markdown(sql_server().document)


def test_many_resources_are_summarized_by_node() -> None:
    """Resources are grouped by owner node, and only some new names are shown."""
    resources = [resource(f"I{at}", f"N{at % 2 + 1}", r"Software\X") for at in range(12)]

    assert markdown(reviewed(*resources).document).startswith(CROWD)


def test_only_the_first_findings_include_a_repair() -> None:
    """The remaining findings are still listed individually."""
    pairs = [resource(f"{name}{at}", "N1", rf"S\{at}") for at in range(30) for name in "AB"]
    told = markdown(reviewed(*pairs).document)

    assert told.count("```diff") == 3
    assert told.partition("## To accept")[0].count("fingerprint") == 25
    assert "- and 5 more; use `--format json` to list all" in told
