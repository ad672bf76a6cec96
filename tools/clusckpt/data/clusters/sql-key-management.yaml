# Two SQL Server instances with an extensible key management provider (incident RC17). Microsoft's
# guide for SQL Server with Azure Key Vault has one instance checkpoint the machine-wide key
# "SOFTWARE\Microsoft\SQL Server Cryptographic Provider"; here both do. The other keys are those
# that SQL Server setup checkpoints for each instance under the instance's own name.
format: clusckpt-cluster/1
name: SQL Server with key management
nodes: [N1, N2]
groups:
  - {name: SQL Server (A), owner: N1}
  - {name: SQL Server (B), owner: N2}
resources:
  - name: SQL Network Name (A)
    group: SQL Server (A)
    type: Network Name
    possible_owners: [N1, N2]
  - name: SQL Server (A)
    group: SQL Server (A)
    type: SQL Server
    possible_owners: [N1, N2]
    dependencies: [SQL Network Name (A)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\MSSQLServer
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\Cluster
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\Replication
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\Providers
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\CPE
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider
  - name: SQL Server Agent (A)
    group: SQL Server (A)
    type: SQL Server Agent
    possible_owners: [N1, N2]
    dependencies: [SQL Server (A)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.A\SQLServerAgent
  - name: SQL Network Name (B)
    group: SQL Server (B)
    type: Network Name
    possible_owners: [N1, N2]
  - name: SQL Server (B)
    group: SQL Server (B)
    type: SQL Server
    possible_owners: [N1, N2]
    dependencies: [SQL Network Name (B)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\MSSQLServer
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\Cluster
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\Replication
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\Providers
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\CPE
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider
  - name: SQL Server Agent (B)
    group: SQL Server (B)
    type: SQL Server Agent
    possible_owners: [N1, N2]
    dependencies: [SQL Server (B)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.B\SQLServerAgent
