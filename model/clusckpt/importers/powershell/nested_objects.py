"""The objects inside lists and wrappers, as ConvertTo-Json and Export-Clixml write them.

One object stands alone, several stand in a list, and Windows PowerShell 5.1 wraps some lists as
`{"value": [...], "Count": 2}`. People also save several outputs as properties of one object.
"""

from collections.abc import Iterator, Mapping

from clusckpt.files.messages import listed
from clusckpt.importers.powershell.objects import Given, given_of, kind_of


def objects_in(content: object, lines: Mapping[int, int]) -> Iterator[Given]:
    """Give every object of a document that is no wrapper of others, each once.

    Args:
        content: Lists, mappings and plain values, not nested deeper than calls may go.
        lines: The lines on which mappings begin, by their `id`, as far as they are known.

    >>> document = {"value": [{"Name": "N1", "State": "Up"}], "Count": 1}
    >>> [given.properties["name"] for given in objects_in(document, {})]
    ['N1']
    """
    return _objects_in(content, lines, set())


def _objects_in(content: object, lines: Mapping[int, int], seen: set[int]) -> Iterator[Given]:
    """Go through a document in which one list may stand in many places, as `Ref` allows."""
    if id(content) in seen:
        return
    seen.add(id(content))
    if isinstance(content, dict):
        given = given_of(content, lines.get(id(content)))
        inner = [value for value in content.values() if isinstance(value, list | dict)]
        if not inner or "name" in given.properties or kind_of(given.properties):
            yield given
            return
    else:
        every = content if isinstance(content, list) else [content]
        inner = [entry for entry in every if isinstance(entry, list | dict)]
        plain = [entry for entry in every if not isinstance(entry, list | dict)]
        if plain:
            yield Given({}, text=listed(map(str, plain)))
    for entry in inner:
        yield from _objects_in(entry, lines, seen)
