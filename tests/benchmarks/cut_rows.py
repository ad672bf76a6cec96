"""Measure the review of a table whose names PowerShell has cut, beside an export with all of them.

The baseline is the review of the export alone. The ratio must not grow with the number of rows.
"""

import argparse
import sys
import tempfile
from pathlib import Path
from time import process_time

import clusckpt


def write_tables(folder, rows, name="VM{:04} Configuration of the application server"):
    """Write the export and the cut table, and return their paths."""
    cells = [(name.format(number), f"vm{number:04}") for number in range(rows)]
    full, cut = folder / "full.csv", folder / "cut.txt"
    full.write_text(
        '"Name","State","OwnerGroup","ResourceType"\n'
        + "".join(f'"{name}","Online","{group}","Generic Service"\n' for name, group in cells),
        encoding="utf-8",
    )
    cut.write_text(
        "PS C:\\> Get-ClusterResource\n\n"
        "Name                           State  OwnerGroup ResourceType\n"
        "----                           -----  ---------- ------------\n"
        + "".join(f"{name[:27]}... Online {group:10} Generic Service\n" for name, group in cells)
        + "\n",
        encoding="utf-8",
    )
    return full, cut


def review_seconds(*paths):
    """Return the CPU time of one review."""
    start = process_time()
    clusckpt.review(paths)
    return process_time() - start


def main():
    """Print one line for each number of rows."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, nargs="+", default=[1_000, 5_000], metavar="N")
    with tempfile.TemporaryDirectory() as folder:
        review_seconds(*write_tables(Path(folder), 10))  # The first review imports its modules.
        for rows in parser.parse_args().rows:
            full, cut = write_tables(Path(folder), rows)
            alone, both = review_seconds(full), review_seconds(full, cut)
            sys.stdout.write(
                f"{rows} cut rows: {both:.2f} s, {both / alone:.1f} times the export\n"
            )


if __name__ == "__main__":
    main()
