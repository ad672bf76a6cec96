format: clusckpt-cluster/1
nodes: [NODE1, NODE2]
groups: [{name: Exchange, owner: NODE1}]
resources:
  - name: Exchange Information Store Instance
    group: Exchange
    type: Microsoft Exchange Information Store
    possible_owners: [NODE1, NODE2]
    registry_checkpoints:
      - key: System\CurrentControlSet\Services\MSExchangeDSAccess\Instance0
