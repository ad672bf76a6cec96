"""The field `format`, with which each of our files begins."""

from clusckpt.files.syntax.locations import Fault, Source
from clusckpt.messages.text import format_value, quoted


def check_format(content: object, expected: str, source: Source) -> None:
    """Check the `format` field. Call this first, so that another format gets a clear error.

    Raises:
        UnusableInput: The document is an object whose `format` is missing or different.
    """
    if not isinstance(content, dict) or content.get("format") == expected:
        return
    advice = "check the file name and the format version"
    if "format" in content:
        problem = f"unexpected format {format_value(content['format'])}"
        raise source.refusal(("format",), Fault(problem, quoted(expected), advice))
    fault = Fault('missing field "format"', quoted(expected), "add it as the first field")
    raise source.refusal((), fault)
