"""What every command prints beside its report: warnings, errors and the end of an interrupted run.

Other packages may use each module:

- `text` formats untrusted input for a message.
- `problems` prints a warning or an error about the input, without names under `--stand-ins`.
- `unused_warning` names the options that have no effect.
- `secondary_output` turns the failure of a slice, an artifact or advice into a warning.
- `interrupts` ends a run safely at Ctrl-C or SIGTERM.
"""
