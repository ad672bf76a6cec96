"""`clusckpt review`: which resources of a design can overwrite each other's data?"""

from datetime import UTC, datetime

import msgspec
import typer

from clusckpt.cli.answers import opened, write_exactly, write_json
from clusckpt.cli.options import OutputOption, ReadingOption, chosen_reading
from clusckpt.cli.review_options import (
    LONGEST_REVIEW_S,
    BaselineOption,
    FailOnOption,
    FailOption,
    Files,
    FleetOption,
    FormatOption,
    GlobOption,
    JobsOption,
    ParquetOption,
    RepairOption,
    ReviewFormat,
    SchedulerOption,
    SinceOption,
    TimeoutOption,
    WitnessOption,
    require_fitting,
)
from clusckpt.cli.stand_ins import StandInsOption, chosen_stand_ins, keep
from clusckpt.core.rules import rulebook
from clusckpt.design.fleet.discovery import EVERY_ENTRY
from clusckpt.design.repairs import Means
from clusckpt.design.review import Terms, document_of, read_design, review_design, show_review
from clusckpt.design.review.baseline import accepted_on, notes_on
from clusckpt.design.review.comparison import compared
from clusckpt.design.review.options import FailOn
from clusckpt.design.review.pseudonyms import with_stand_ins
from clusckpt.files.baseline_file import load_baseline
from clusckpt_spec.readings import MSCS_PAGE


def review(  # noqa: PLR0913, PLR0917 - each is an option, and typer passes them by name
    context: typer.Context,
    files: Files = None,
    witness: WitnessOption = False,  # noqa: FBT002 - a command-line switch
    fail: FailOption = [],  # noqa: B006 - typer copies it
    repair: RepairOption = Means.NAMES,
    fail_on: FailOnOption = FailOn.TWO_FAILURES,
    baseline: BaselineOption = None,
    since: SinceOption = None,
    reading: ReadingOption = MSCS_PAGE.name,
    form: FormatOption = ReviewFormat.TEXT,
    output: OutputOption = None,
    fleet: FleetOption = None,
    glob: GlobOption = EVERY_ENTRY,
    jobs: JobsOption = None,
    timeout: TimeoutOption = LONGEST_REVIEW_S,
    scheduler: SchedulerOption = None,
    parquet: ParquetOption = False,  # noqa: FBT002 - a command-line switch
    stand_ins: StandInsOption = None,
) -> None:
    """Find checkpoint key collisions in a cluster design and propose repairs.

    A collision means that two resources checkpoint the same key and can run on the same node, where
    one overwrites the other's data.

    The review also warns about missing checkpoints, failed restores and, given one .reg file per
    node, values that the next failover changes. With --fail-on advice, warnings fail the review.

    Exit status: 0 no key collision, 1 findings, 2 unusable input, 3 incomplete input (the report
    lists what is missing and how to collect it).

    Example: clusckpt review cluster.yaml --witness
    Example: clusckpt review cluster.yaml --format html --output review.html
    Example: clusckpt review cluster.json NODE1.reg NODE2.reg --fail-on advice
    Example: clusckpt review today.json --since review-of-may.json
    Example: clusckpt review --fleet exports --output results
    """
    require_fitting(context)
    known = load_baseline(baseline) if baseline else None
    accepted = accepted_on(known, datetime.now(UTC).date()) if known else {}
    if fleet is not None:
        from clusckpt.cli.fleet import FleetOptions, fleet_status  # noqa: PLC0415 - only fleets
        from clusckpt.design.fleet.task import Task  # noqa: PLC0415 - as above

        asked = FleetOptions(fleet, glob, jobs, timeout, scheduler, parquet, form, output)
        raise typer.Exit(fleet_status(asked, Task(repair, fail_on, accepted)))
    given, replacing = read_design(files or ()), chosen_stand_ins(stand_ins)
    if replacing is not None:
        given = with_stand_ins(given, replacing)
        fail = [replacing.node(one) for one in fail]
        keep(replacing, stand_ins)
    terms = Terms(
        rules=rulebook(chosen_reading(reading)),
        means=repair,
        fail_on=fail_on,
        accepted=accepted,
        failed=tuple(fail),
    )
    reviewed = review_design(given, terms)
    notes = tuple(notes_on(known, reviewed)) if known else ()
    witnessed = witness or form is ReviewFormat.HTML
    document = msgspec.structs.replace(document_of(reviewed, with_witnesses=witnessed), notes=notes)
    if since is not None:
        before = compared(since, reviewed, document)
        document = msgspec.structs.replace(document, since=before)
    with opened(output) as console:
        if form is ReviewFormat.JSON:
            write_json(console, msgspec.to_builtins(document))
        elif form is ReviewFormat.TEXT:
            show_review(console, document)
        else:
            from clusckpt.cli.review_forms import FORMS  # noqa: PLC0415 - most runs need none

            write_exactly(console, FORMS[form](document, reviewed))
    raise typer.Exit(document.status)
