format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G, owner: N1}]
resources:
  - name: SQL
    group: G
    possible_owners: [N1, N2]
    registry_checkpoints: [{key: Software\Acme}]
    required_keys: [{key: Software\Other, view: "32"}]
