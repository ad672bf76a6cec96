format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G1, owner: N1}, {name: G2, owner: N2}, {name: G3, owner: N1}]
resources:
  - name: Payroll
    group: G1
    possible_owners: [N1, N2]
    registry_checkpoints: [{key: Software\Acme}]
  - name: Billing
    group: G2
    possible_owners: [N1, N2]
    registry_checkpoints: [{key: Computer\HKEY_LOCAL_MACHINE\Software\Acme\Billing}]
  - name: Reports
    group: G2
    possible_owners: [N1, N2]
  - name: Archive
    group: G3
    possible_owners: [N2]
    registry_checkpoints: [{key: Sofware\Archive, view: 32}]
