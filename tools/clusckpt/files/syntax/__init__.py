"""Turn the bytes of a file into typed structures, whatever the format describes.

`source_text` decodes the bytes. `json_text`, `yaml_text` or `toml_text` parses the text into dicts,
lists and scalars, and `conversion` converts those to msgspec structures. `locations` finds the line
of a value for an error message.
"""
