format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [Mail, Fax]
resources:
  - {name: Mail, group: Mail, possible_owners: [N1, N2], registry_checkpoints: [Software\Acme Software\App]}
  - {name: Fax, group: Fax, possible_owners: [N1, N2], registry_checkpoints: [Software\Acme Software\App]}
