format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: FIN, owner: N1}, {name: HR, owner: N2}, {name: DTC, owner: N1}]
resources:
  - name: SQL Server (FIN)
    group: FIN
    type: SQL Server
    possible_owners: [N1, N2]
    registry_checkpoints:
      - key: SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.FIN\MSSQLServer
      - key: SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.FIN\Replication
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider
  - name: SQL Server (HR)
    group: HR
    type: SQL Server
    possible_owners: [N1, N2]
    registry_checkpoints:
      - key: SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.HR\MSSQLServer
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider
  - {name: MSDTC, group: DTC, type: Distributed Transaction Coordinator, possible_owners: [N1, N2]}
