# Payroll has an address in each site, and needs one of them.
format: clusckpt-cluster/1
nodes: [A1, A2, B1, B2]
groups: [{name: Pay, owner: A1}, {name: Bill, owner: B1}]
resources:
  - {name: IP A, group: Pay, type: IP Address, possible_owners: [A1, A2]}
  - {name: IP B, group: Pay, type: IP Address, possible_owners: [B1, B2]}
  - name: Payroll
    group: Pay
    possible_owners: [A1, A2, B1, B2]
    dependency_sets: [[IP A, IP B]]
    registry_checkpoints: [Software\Acme]
  - {name: Billing, group: Bill, possible_owners: [B1, B2], registry_checkpoints: [Software\Acme]}
