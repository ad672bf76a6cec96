"""The released name of `python -m tests.support.mutants`."""

import sys

from tests.support.mutants.__main__ import main

if __name__ == "__main__":
    sys.exit(main())
