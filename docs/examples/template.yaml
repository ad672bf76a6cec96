format: clusckpt-cluster/1
nodes: [N1, N2]
groups:
  - {name: Payroll, owner: N1}
  - {name: Billing, owner: N2}
resources:
  - name: Payroll Disk
    group: Payroll
    possible_owners: [N1, N2]
  - name: Payroll Service
    group: Payroll
    possible_owners: [N1, N2]
    dependencies: [Payroll Disk]
    registry_checkpoints:
      - key: Software\Acme\Payroll
  - name: Billing Service
    group: Billing
    possible_owners: [N1, N2]
    registry_checkpoints:
      - key: Software\Acme\Billing
        view: 32
