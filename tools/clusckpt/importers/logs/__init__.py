"""Readers that extract checkpoint activity from cluster logs and event log exports.

Start with `cluster_log`; `events` defines the event log entries that matter. Other packages use
`findings`, which explains the sightings, and `trace`, which converts them to a trace.
"""

from clusckpt.importers.logs.cluster_log import CLUSTER_LOG
from clusckpt.importers.logs.event_csv import EVENT_CSV
from clusckpt.importers.logs.event_xml import EVENT_XML
from clusckpt.importers.reader import Reader

READERS: tuple[Reader, ...] = (EVENT_XML, EVENT_CSV, CLUSTER_LOG)
"""The readers of all supported log formats."""
