"""The tests. This package lets `python -m tests.NAME` run the tool `support/NAME`."""

from pathlib import Path

__path__.append(str(Path(__file__).with_name("support")))
