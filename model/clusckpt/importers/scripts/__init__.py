"""The reader for PowerShell scripts and for the code blocks of Markdown guides.

A transcript shows what ran, and a script only what may run. Start with `script_reader`. `source`
finds the code in a file, and `early_edits` the registry edits that a start overwrites. The parser
and the evaluation of arguments are in `powershell`, because transcripts use them too.
"""

from clusckpt.importers.scripts.script_reader import SCRIPT

__all__ = ["SCRIPT"]
