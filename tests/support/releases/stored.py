"""The files of earlier releases in `tests/data/stored`, and helpers that read them."""

import gzip
import json
import lzma
import tomllib
from pathlib import Path

import yaml

from tests.support.samples import TEST_DATA

STORED = TEST_DATA / "stored"

ADAPTER = Path(__file__).with_name("adapter.pl")
"""The adapter with which the stored progress files were written. They record its capabilities."""


def content(path):
    """Return the bytes of a file, decompressed if its name says so."""
    decompress = {".gz": gzip.decompress, ".xz": lzma.decompress}.get(path.suffix, bytes)
    return decompress(path.read_bytes())


def documents(path):
    """Return the documents in a file: a single one, or one per line."""
    text = content(path).decode("utf-8")
    if ".jsonl" in path.suffixes:
        return [json.loads(line) for line in text.splitlines()]
    return [{".toml": tomllib.loads, ".yaml": yaml.safe_load}.get(path.suffix, json.loads)(text)]


def has_all(now, then):
    """Return whether a document contains all of another one. It may have more fields."""
    if isinstance(now, dict) and isinstance(then, dict):
        return all(name in now and has_all(now[name], value) for name, value in then.items())
    if isinstance(now, list) and isinstance(then, list):
        return len(now) == len(then) and all(map(has_all, now, then, strict=True))
    return now == then
