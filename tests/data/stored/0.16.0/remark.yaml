# The remark is part of the quoted key. Without it, the two resources collide.
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: Pay, owner: N1}, {name: Bill, owner: N2}]
resources:
  - {name: Payroll, group: Pay, possible_owners: [N1, N2], registry_checkpoints: ['Software\Acme']}
  - {name: Billing, group: Bill, possible_owners: [N1, N2], registry_checkpoints: ['Software\Acme # old']}
