"""Readers for the files that describe a cluster: exports, console output, hives and logs.

Each reader recognizes its format from the file's contents and returns `Facts`, so no other package
has to know these formats. `clusckpt.design.review` merges the facts of several files.

Start with `facts`, then `reader`. Other packages read a file through `detection.read_facts`.
"""
