"""Read and write traces.

`trace_file` reads one complete file, and `logs` a trace that is damaged or in several files.
`trace_line` parses each line, `trace_checks` validates its names, and `call_pairs` joins a call
that is logged in two lines.
"""
