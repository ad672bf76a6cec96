"""What the cmdlets of the module FailoverClusters give, in every form that people save.

Each form is turned into objects with properties (`given`), and these into facts (`gathering`);
only the forms know how they cut, escape or drop things. `Export-ClusterDesign.ps1`, in
`data/powershell`, collects everything that a review asks for in one file of the JSON form.
"""

from clusckpt.importers.powershell.clixml import CLIXML
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.powershell.csv_objects import CSV
from clusckpt.importers.powershell.json_objects import JSON
from clusckpt.importers.reader import Reader

__all__ = ["CLIXML", "CSV", "JSON", "PRINTED", "READERS"]

READERS: tuple[Reader, ...] = (JSON, CLIXML, CSV, PRINTED)
"""The readers of all forms; `PRINTED` takes any text with a table in it, so it stands last."""
