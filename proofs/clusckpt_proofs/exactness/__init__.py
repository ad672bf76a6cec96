"""Check on every small design that the collision analysis flags exactly what can lose data.

Three results are compared: the networkx analysis, an exhaustive search of the transition system,
and the witnesses executed on the reference model. Start reading at `designs`, then `comparison`.
Other packages may use the names in `__all__`.
"""

from clusckpt_proofs.exactness.comparison import EXACT_READINGS, DesignComparison, compare_design
from clusckpt_proofs.exactness.designs import Design, Naming, designs

__all__ = ["EXACT_READINGS", "Design", "DesignComparison", "Naming", "compare_design", "designs"]
