"""What the JUnit XML reports share."""

import re
from typing import Final

_NOT_IN_XML: Final = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def replace_invalid_xml(text: str) -> str:
    r"""Replace each character that XML cannot represent with U+FFFD.

    >>> replace_invalid_xml("a\x00b") == "a\ufffdb"
    True
    """
    return _NOT_IN_XML.sub("\ufffd", text)


DECLARATION: Final = '<?xml version="1.0" encoding="UTF-8"?>'
