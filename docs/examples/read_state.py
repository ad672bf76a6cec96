"""Step the reference model and read the result: `python read_state.py`."""

from clusckpt import initial_state, load_cluster, step
from clusckpt_spec.formats.events import MoveClusterGroup, OnlineClusterResource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header

KEY = r"Software\Acme"
state = initial_state(
    Header(TRACE_FORMAT, load_cluster("cluster.yaml"), registry={"N1": {KEY: {"Port": 1}}})
)
for event in (OnlineClusterResource("Payroll"), MoveClusterGroup("G1", "N2")):
    state = next(outcome.state for outcome in step(state, event) if outcome.status == 0)

print(state.resource_state("Payroll"), state.owner("Payroll"), state.registry("N2")[KEY])
print(state.stored_copy("Payroll", KEY))
