"""Read, validate and write this project's own file formats.

Start at the module for a format: `cluster_file`, `trace_file`, `reading_file`, `baseline_file` or
`pseudonyms`. `logs` reads a trace that is damaged or in several files. The output of other tools is
read by `clusckpt.importers`. A file passes through these stages:

1. `source_text` decodes the bytes.
2. `json_text`, `yaml_text` or `toml_text` parses the text into dicts, lists and scalars.
3. `conversion` converts those to the structures in `clusckpt_spec.formats`.
4. `cluster_checks`, `trace_checks` and `key_checks` validate names and references.
5. `call_pairs` joins the calls of a trace that are logged in two lines.

All input is untrusted. Every problem raises `errors.UnusableInput`, which gives the location, what
was found, what was expected and how to fix it. Other packages also use `messages` to quote input
safely, `atomic_write` to write files, and `secondary_output` to survive a failure to write one.
"""
