# Each group gets one of the warnings and notes that 0.16.0 added.
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: Files, owner: N1}, {name: Web, owner: N1}, {name: Pay, owner: N1}]
resources:
  - name: File server name
    group: Files
    type: Network Name
    possible_owners: [N1, N2]
    crypto_checkpoints: ['1\Microsoft Enhanced Cryptographic Provider v1.0\NameKeys']
  - {name: Web script, group: Web, possible_owners: [N1, N2], crypto_checkpoints: ['1\\iisWasKey']}
  - {name: Agent A, group: Pay, possible_owners: [N1], registry_checkpoints: [Software\Site]}
  - {name: Agent B, group: Pay, possible_owners: [N2], registry_checkpoints: [Software\Site]}
  - {name: Payroll, group: Pay, possible_owners: [N1, N2], dependency_sets: [[Agent A, Agent B]]}
