"""List the resources that collide, and draw them: `python query_graph.py [DESIGN [PICTURE]]`."""

import sys

import networkx as nx

import clusckpt

graph = clusckpt.resource_graph(sys.argv[1] if sys.argv[1:] else "cluster.yaml")
for first, second, edge in graph.edges(data=True):
    print(f"{first} and {second}: {edge['severity']}")
    print("  keys:", *edge["keys"].splitlines())
    if edge["certain"]:
        print("  nodes:", *edge["nodes"].splitlines())
    else:
        print("  reason:", edge["reason"])
print(
    "Repair together:", [sorted(part) for part in nx.connected_components(graph) if len(part) > 1]
)

if sys.argv[2:]:  # This needs pydot and Graphviz.
    for *_, edge in graph.edges(data=True):
        edge["label"] = f"{edge['keys']}\n{edge['severity']}".replace("\\", "\\\\")
        edge["style"] = "solid" if edge["certain"] else "dashed"
    graph.graph["graph"] = {"rankdir": "LR"}
    nx.nx_pydot.to_pydot(graph).write_svg(sys.argv[2])
