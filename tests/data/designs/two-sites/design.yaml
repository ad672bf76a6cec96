# Each name needs one of its two addresses. This flat list does not say so.
format: clusckpt-cluster/1
nodes: [A1, A2, B1, B2]
groups:
  - {name: Pay, owner: A1}
  - {name: Bill, owner: B1}
resources:
  - {name: Pay IP 1, group: Pay, type: IP Address, possible_owners: [A1, A2]}
  - {name: Pay IP 2, group: Pay, type: IP Address, possible_owners: [B1, B2]}
  - {name: Pay Name, group: Pay, type: Network Name, possible_owners: [A1, A2, B1, B2], dependencies: [Pay IP 1, Pay IP 2]}
  - {name: Pay Service, group: Pay, type: Generic Service, possible_owners: [A1, A2, B1, B2], dependencies: [Pay Name], registry_checkpoints: [{key: 'SOFTWARE\Acme\Gateway'}]}
  - {name: Bill IP 1, group: Bill, type: IP Address, possible_owners: [A1, A2]}
  - {name: Bill IP 2, group: Bill, type: IP Address, possible_owners: [B1, B2]}
  - {name: Bill Name, group: Bill, type: Network Name, possible_owners: [A1, A2, B1, B2], dependencies: [Bill IP 1, Bill IP 2]}
  - {name: Bill Service, group: Bill, type: Generic Service, possible_owners: [A1, A2, B1, B2], dependencies: [Bill Name], registry_checkpoints: [{key: 'SOFTWARE\Acme\Gateway'}]}
