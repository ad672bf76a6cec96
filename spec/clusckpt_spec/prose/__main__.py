"""`python -m clusckpt_spec.prose` rewrites `spec/README.md`, its picture and `spec/reference/`."""

import sys
from pathlib import Path

from clusckpt_spec.prose.pages import files

SPECIFICATION = Path(__file__).resolve().parents[2]
"""The repository's `spec/` folder."""


def main() -> int:
    """Write all generated files. Return 2 without writing if run from an installed package."""
    if not (SPECIFICATION.parent / "pyproject.toml").is_file():
        sys.stderr.write(
            f"{SPECIFICATION} is not the repository's spec/ folder, so nothing was written; "
            "run this command in a clone of the repository\n"
        )
        return 2
    (SPECIFICATION / "reference").mkdir(exist_ok=True)
    for name, text in files().items():
        (SPECIFICATION / name).write_text(text, encoding="utf-8", newline="\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
