"""Extract objects from the lists and wrappers that ConvertTo-Json and Export-Clixml write.

A single object is written alone and several are written as a list. Windows PowerShell 5.1 wraps
some lists as `{"value": [...], "Count": 2}`. People also save several outputs as the properties of
one object.
"""

from collections.abc import Iterator, Mapping

from clusckpt.files.messages import listed
from clusckpt.importers.powershell.objects import CmdletObject, kind_of, make_object


def objects_in(content: object, lines: Mapping[int, int]) -> Iterator[CmdletObject]:
    """Yield each object in a document once, looking inside lists and wrappers.

    Args:
        content: Lists, mappings and plain values, nested within Python's recursion limit.
        lines: The first line of each mapping by its `id`, where known.

    >>> document = {"value": [{"Name": "N1", "State": "Up"}], "Count": 1}
    >>> [obj.properties["name"] for obj in objects_in(document, {})]
    ['N1']
    """
    return _objects_in(content, lines, set())


def _objects_in(
    content: object, lines: Mapping[int, int], seen: set[int]
) -> Iterator[CmdletObject]:
    """Walk a document, visiting each container once: a CLIXML `Ref` can share one many times."""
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
