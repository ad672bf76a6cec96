"""Build the elements of a JUnit XML report, and write it."""

import re
from typing import Final
from xml.etree import ElementTree as ET

from clusckpt.messages.text import escaped

_NOT_IN_XML: Final = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
_COUNTED: Final = {
    "tests": "testcase",
    "failures": "failure",
    "errors": "error",
    "skipped": "skipped",
}


def add(parent: ET.Element, tag: str, text: str | None = None, /, **attributes: str) -> ET.Element:
    """Add an element with its text. A message is shown on one line, so it is escaped."""
    if "message" in attributes:
        attributes["message"] = escaped(attributes["message"])
    element = ET.SubElement(parent, tag, attributes)
    element.text = text
    return element


def suite_text(suite: ET.Element) -> str:
    r"""Return a suite with its counts. A character that XML cannot represent becomes U+FFFD.

    >>> 'name="a\ufffdb" tests="0"' in suite_text(ET.Element("testsuite", name="a\x00b"))
    True
    """
    suite.attrib |= {name: str(len(suite.findall(f".//{tag}"))) for name, tag in _COUNTED.items()}
    ET.indent(suite)
    text = _NOT_IN_XML.sub("\ufffd", ET.tostring(suite, encoding="unicode"))
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{text}\n'
