"""Readers for the output of the FailoverClusters cmdlets: text, CSV, JSON and CLIXML.

Each reader converts its format to `objects.CmdletObject`s and handles that format's truncation and
escaping. `facts_builder` then converts the objects to facts. Start with `objects`. Other packages
use the readers exported here, and the recommended commands in `columns`.

`data/powershell/Export-ClusterDesign.ps1` collects everything that a review needs in one JSON file.
"""

from clusckpt.importers.powershell.clixml import CLIXML
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.powershell.csv_objects import CSV
from clusckpt.importers.powershell.json_objects import JSON
from clusckpt.importers.reader import Reader

__all__ = ["CLIXML", "CSV", "JSON", "PRINTED", "READERS"]

READERS: tuple[Reader, ...] = (JSON, CLIXML, CSV, PRINTED)
"""All PowerShell readers. `PRINTED` accepts any text that has a table, so it comes last."""
