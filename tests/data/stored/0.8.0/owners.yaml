format: clusckpt-cluster/1
nodes: [N1, N2, N3, N4]
groups:
  - {name: FAX, owner: N1}
  - {name: SCAN, owner: N1}
resources:
  - {name: Fax, group: FAX, possible_owners: [N1, N2, N3, N4], registry_checkpoints: [{key: SOFTWARE\Litware}]}
  - {name: Scan, group: SCAN, possible_owners: [N1, N2, N3, N4], registry_checkpoints: [{key: SOFTWARE\Litware}]}
