"""Read, validate and write this project's own file formats.

Start at the package or module for a format: `designs`, `traces`, `reading_file` or `pseudonyms`.
The output of other tools is read by `clusckpt.importers`. A file passes through these stages:

1. `syntax` decodes and parses the text, and converts it to the structures in
   `clusckpt_spec.formats`. `documents` does that for a file that may be JSON or YAML.
2. `keys` validates the names, registry keys and values.
3. `designs` or `traces` validates the references between them.

All input is untrusted. Every problem raises `errors.UnusableInput`, which gives the location, what
was found, what was expected and how to fix it. That module is here because its path is public.
`atomic_write` writes files.
"""
