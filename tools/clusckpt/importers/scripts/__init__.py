"""The reader for PowerShell scripts and for the code blocks of Markdown guides.

A transcript shows what ran, and a script only what may run. Start with `script_reader`. `source`
finds the code in a file, `cmdlet_changes` the changes to resources and owners, `other_code` what
may change a cluster in other ways, and `steps` the stops, starts and registry edits. `order` has
the order of the changes. The parser and the evaluation of arguments are in `powershell`.
"""

from clusckpt.importers.scripts.script_reader import SCRIPT

__all__ = ["SCRIPT"]
