format: clusckpt-cluster/1
nodes: [N1, N2]
groups:
  - {name: FAX, owner: N1}
  - {name: SCAN, owner: N2}
resources:
  - name: Fax
    group: FAX
    possible_owners: [N1, N2]
    crypto_checkpoints: ['1\Microsoft Strong Cryptographic Provider\Seal']
  - name: Scan
    group: SCAN
    possible_owners: [N1, N2]
    crypto_checkpoints: ['1\Microsoft Enhanced Cryptographic Provider v1.0\Seal']
