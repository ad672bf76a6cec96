"""The commands of the example adapters and of their variants."""

import sys
from pathlib import Path

EXAMPLES = Path(__file__).parents[4] / "docs" / "examples"
VARIANT = Path(__file__).with_name("variant_adapter.py")


def adapter_command(name):
    """Return the command for an example file, `Replicator`, or words of variant_adapter.py."""
    if name == "Replicator":
        source = f"import runpy; runpy.run_path({str(EXAMPLES / 'replicator.py')!r})[{name!r}]"
        return [sys.executable, "-c", f"{source}.serve()"]
    if name.endswith(".py"):
        return [sys.executable, "-B", "-S", str(EXAMPLES / name)]
    return [sys.executable, "-S", str(VARIANT), *name.split()]
