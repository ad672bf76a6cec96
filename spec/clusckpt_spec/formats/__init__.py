"""The file formats, as msgspec structures. All modules here are public.

Start reading at `cluster` and `trace`. Each format has a JSON Schema in `schemas/`, whose
descriptions are the class docstrings.
"""
