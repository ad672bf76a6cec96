"""The property that fuzzing checks: a reader handles arbitrary bytes without crashing."""

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.reader import FileContents, Reader


def survives(reader: Reader, contents: FileContents) -> bool:
    """Return whether a reader returns facts or rejects the input with a one-line message.

    Any other exception propagates.
    """
    try:
        if reader.binary or contents.text:
            reader.recognises(contents)
        reader.read(contents)
    except UnusableInput as refused:
        return str(refused).isprintable()
    return True
