"""Get the verdict of the rules alone, for tests of what the search and the readings allow.

By default, a short trace is often undecided because it shows too little. Tests of defaults,
wording, recordings and stored files must see that verdict, and so must call `clusckpt.check`.
"""

from dataclasses import replace

from clusckpt.checking import CheckOptions, document_of
from clusckpt.checking.api import check_sources
from clusckpt.checking.diagnosis import with_diagnoses
from clusckpt.oracle.api import named_reading, named_rule


def check_by_the_rules(sources, *, reading=None, require=(), **settings):
    """Like `clusckpt.check`, but report `Judgement.by_the_rules`, before the table of reasons."""
    options = CheckOptions(
        None if reading in (None, "all") else named_reading("check", reading),
        by_all=reading == "all",
        required=frozenset(named_rule("check", name) for name in require),
        **settings,
    )
    checked, unreadable = check_sources(sources if type(sources) is list else [sources], options)
    allowed = [replace(trace, judgement=trace.judgement.by_the_rules) for trace in checked]
    return document_of(with_diagnoses(allowed), unreadable)
