"""Regenerate predictions.json and evidence.json: `python -m clusckpt.testkit.predictions`."""

import json
from pathlib import Path
from typing import Any

from clusckpt.files.atomic_write import write_file
from clusckpt.testkit.predictions.verdicts import (
    EVIDENCE_FILE,
    PREDICTIONS_FILE,
    compute_evidence,
    compute_predictions,
    data_file,
)


def dump_table(table: dict[str, Any]) -> str:
    """Serialize a table in the format of the committed files."""
    return json.dumps(table, indent=2, ensure_ascii=False) + "\n"


if __name__ == "__main__":
    for file, table in (
        (PREDICTIONS_FILE, compute_predictions()),
        (EVIDENCE_FILE, compute_evidence()),
    ):
        write_file(Path(str(data_file(file))), dump_table(table).encode())
