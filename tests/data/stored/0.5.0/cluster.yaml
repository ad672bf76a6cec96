format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G, owner: N1}]
resources:
  - name: Payroll
    group: G
    possible_owners: [N1, N2]
    registry_checkpoints: [{key: Software\Acme}]
