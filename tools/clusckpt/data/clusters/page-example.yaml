# The example from Microsoft's "Checkpointing" page (Failover Cluster API), CKPT-INSTANCES: "Resource
# A[0] stores data[0] in checkpoint A on node 0. Resource A[1] stores data[1] in checkpoint A on
# node 1. If Resource A[1] fails over to node 0, the Cluster service will replace data[0] with
# data[1] in checkpoint A." The source names no groups or key, so these names are invented.
format: clusckpt-cluster/1
name: Microsoft's checkpointing example
nodes: [node 0, node 1]
groups:
  - {name: 'Group of A[0]', owner: node 0}
  - {name: 'Group of A[1]', owner: node 1}
resources:
  - name: A[0]
    group: Group of A[0]
    type: Generic Application
    possible_owners: [node 0, node 1]
    registry_checkpoints:
      - key: Software\A
  - name: A[1]
    group: Group of A[1]
    type: Generic Application
    possible_owners: [node 0, node 1]
    registry_checkpoints:
      - key: Software\A
