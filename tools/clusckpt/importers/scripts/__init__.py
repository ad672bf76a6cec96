"""The reader for PowerShell scripts and for the code blocks of Markdown guides.

A transcript shows what ran, and a script only what may run. Start with `script_reader`. `source`
finds the code in a file, `cmdlet_changes` the changes to resources and owners, `other_code` what
may change a cluster in other ways, and `steps` the stops, starts and registry edits, with the help
of `command_steps`, `branches`, `computers`, `conditions`, `constructs` and `key_tests`. `order` has
the order of changes. The parser and the evaluation of arguments are in `powershell`.

A command that arranges for code to run later, such as a scheduled task, an automatic service or an
autostart key, leaves the result unknown. So does a checkpoint command in a string or in another
language, and a change of dependencies that may let two resources with the same key meet.
"""

from clusckpt.importers.scripts.script_reader import SCRIPT

__all__ = ["SCRIPT"]
