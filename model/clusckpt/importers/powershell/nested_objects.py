"""The objects inside lists and wrappers, as ConvertTo-Json and Export-Clixml write them.

One object stands alone, several stand in a list, and Windows PowerShell 5.1 wraps some lists as
`{"value": [...], "Count": 2}`. People also save several outputs as properties of one object.
"""

from collections.abc import Iterator, Mapping

from clusckpt.files.messages import listed
from clusckpt.importers.powershell.objects import CmdletObject, kind_of, make_object


def objects_in(content: object, lines: Mapping[int, int]) -> Iterator[CmdletObject]:
    """Give every object of a document that is no wrapper of others, each once.

    Args:
        content: Lists, mappings and plain values, not nested deeper than calls may go.
        lines: The lines on which mappings begin, by their `id`, as far as they are known.

    >>> document = {"value": [{"Name": "N1", "State": "Up"}], "Count": 1}
    >>> [obj.properties["name"] for obj in objects_in(document, {})]
    ['N1']
    """
    return _objects_in(content, lines, set())


def _objects_in(
    content: object, lines: Mapping[int, int], seen: set[int]
) -> Iterator[CmdletObject]:
    """Go through a document in which one list may stand in many places, as `Ref` allows."""
    if id(content) in seen:
        return
    seen.add(id(content))
    if isinstance(content, dict):
        obj = make_object(content, lines.get(id(content)))
        inner = [value for value in content.values() if isinstance(value, list | dict)]
        if not inner or "name" in obj.properties or kind_of(obj.properties):
            yield obj
            return
    else:
        entries = content if isinstance(content, list) else [content]
        inner = [entry for entry in entries if isinstance(entry, list | dict)]
        plain = [entry for entry in entries if not isinstance(entry, list | dict)]
        if plain:
            yield CmdletObject({}, text=listed(map(str, plain)))
    for entry in inner:
        yield from _objects_in(entry, lines, seen)
