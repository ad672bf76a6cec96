"""The verdict on traces, its `clusckpt-check/1` document, and the formats of that document.

Start with `attempts`, which gets the verdict under the policy in `CheckOptions`. `check_trace` in
`trace_check` calls it, and adds the advice and the slice. `document_of` converts its results to a
`CheckReport`, from which `text`, `junit` and `html` render every output. `diagnosis` adds a lost
setting afterwards, for the outputs that show it. `api` and `replay` have the public functions.
"""

from clusckpt.checking.document import document_of
from clusckpt.checking.inputs import read_trace
from clusckpt.checking.options import CheckOptions
from clusckpt.checking.results import CheckedTrace
from clusckpt.checking.trace_check import check_trace

__all__ = ["CheckOptions", "CheckedTrace", "check_trace", "document_of", "read_trace"]
