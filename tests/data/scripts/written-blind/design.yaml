format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: OrdersRole, owner: N1}, {name: ReportsRole, owner: N2}]
resources:
  - {name: Orders Disk, group: OrdersRole, type: Physical Disk, possible_owners: [N1, N2]}
  - {name: Orders Name, group: OrdersRole, type: Network Name, possible_owners: [N1, N2]}
  - {name: Orders, group: OrdersRole, type: Generic Service, possible_owners: [N1, N2], dependencies: [Orders Disk, Orders Name], registry_checkpoints: [Software\Northwind\Orders]}
  - {name: Reports, group: ReportsRole, type: Generic Service, possible_owners: [N1, N2], registry_checkpoints: [Software\Northwind\Reports]}
