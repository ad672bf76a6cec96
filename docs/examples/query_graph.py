"""List the keys at which resources collide: `python query_graph.py`."""

import networkx as nx

import clusckpt


def collisions(graph):
    """Yield each checkpointed key with two resources that collide at it or at a subkey."""
    kind, name = graph.nodes(data="kind"), graph.nodes(data="name")
    for holder, key, relation in graph.edges(data="relation"):
        if relation == "checkpoints":
            nodes = {vertex for vertex in graph[holder] if kind[vertex] == "node"}
            for other in nx.ancestors(graph, key) - {holder}:
                if kind[other] == "resource" and not nodes.isdisjoint(graph[other]):
                    yield name[key], *sorted((name[holder], name[other]))


if __name__ == "__main__":
    for key, *resources in sorted(set(collisions(clusckpt.collision_graph("cluster.yaml")))):
        print(key, resources)
