"""List the resources that checkpoint each key or a subkey of it: `python query_graph.py`."""

import networkx as nx

import clusckpt

graph = clusckpt.collision_graph(clusckpt.load_cluster("cluster.yaml"))
for vertex, key in graph.nodes(data=True):
    if key["kind"] == "registry key":
        users = [graph.nodes[other] for other in nx.ancestors(graph, vertex)]
        print(key["name"], sorted(user["name"] for user in users if user["kind"] == "resource"))
