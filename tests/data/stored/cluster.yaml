format: clusckpt-cluster/1
name: Payroll
platform: x64
nodes: [N1, N2, N3]
groups:
  - {name: First, owner: N1, preferred_owners: [N1, N2]}
  - {name: Second, owner: N1}
resources:
  - name: Disk
    group: First
    type: Physical Disk
    possible_owners: [N1, N2]
    registry_checkpoints: []
    crypto_checkpoints: []
  - name: SQL 1
    group: First
    id: 3f0d9f0e-6b0e-4f0e-9b3c-0a6a3f1d2c11
    type: SQL Server
    possible_owners: [N1, N2]
    dependencies: [Disk]
    registry_checkpoints: [{key: 'Software\Acme'}, {key: 'Software\Old', view: "32"}]
    crypto_checkpoints: ['1\Example Provider\Payroll']
  - name: SQL 2
    group: Second
    possible_owners: [N1, N2]
    registry_checkpoints: [{key: 'software\acme\Port', view: "64"}]
    crypto_checkpoints: ['1\Example Provider\payroll']
