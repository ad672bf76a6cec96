format: clusckpt-cluster/1
nodes: [A1, B1]
groups: [{name: Pay, owner: A1}, {name: Bill, owner: B1}]
resources:
  - {name: DA, group: Pay, possible_owners: [A1]}
  - {name: DB, group: Pay, possible_owners: [A1, B1]}
  - {name: Payroll, group: Pay, possible_owners: [A1, B1], dependencies: [DA], registry_checkpoints: [Software\Acme]}
  - {name: Billing, group: Bill, possible_owners: [B1], registry_checkpoints: [Software\Acme]}
