format: clusckpt-cluster/1
nodes: [N1, N2, N3, N4]
groups:
  - {name: PAYROLL, owner: N1}
  - {name: BILLING, owner: N2}
resources:
  - {name: Disk, type: Physical Disk, group: PAYROLL, possible_owners: [N1, N2, N3]}
  - {name: Payroll, group: PAYROLL, possible_owners: [N1, N2, N3, N4], registry_checkpoints: [{key: SOFTWARE\Litware}]}
  - {name: Billing, group: BILLING, possible_owners: [N2, N3, N4], registry_checkpoints: [{key: SOFTWARE\Litware}]}
