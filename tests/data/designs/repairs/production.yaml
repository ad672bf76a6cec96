# Production cluster, as reviewed in May
format: clusckpt-cluster/1
name: PROD-CL01
nodes: [NODE1, NODE2, NODE3, NODE4]
groups:
  - {name: SQL Server (ERP), owner: NODE1}
  - {name: SQL Server (BI), owner: NODE2}
  - {name: "Bob's files", owner: NODE3}
  - {name: 'Queues $prod', owner: NODE3}
  - {name: "Billing [1]", owner: NODE4}
  - {name: "Billing [2]", owner: NODE4}
resources:
  - name: SQL Network Name (ERPSQL)
    group: SQL Server (ERP)
    type: Network Name
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
  - name: SQL Server (ERP)
    group: SQL Server (ERP)
    type: SQL Server
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
    dependencies: [SQL Network Name (ERPSQL)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.ERP\MSSQLServer
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.ERP\Cluster
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider   # for Key Vault
  - name: SQL Server Agent (ERP)
    group: SQL Server (ERP)
    type: SQL Server Agent
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
    dependencies: [SQL Server (ERP)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.ERP\SQLServerAgent
  - name: SQL Network Name (BISQL)
    group: SQL Server (BI)
    type: Network Name
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
  - name: SQL Server (BI)
    group: SQL Server (BI)
    type: SQL Server
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
    dependencies: [SQL Network Name (BISQL)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.BI\MSSQLServer
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.BI\Cluster
      - key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider
  - name: SQL Server Agent (BI)
    group: SQL Server (BI)
    type: SQL Server Agent
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
    dependencies: [SQL Server (BI)]
    registry_checkpoints:
      - key: Software\Microsoft\Microsoft SQL Server\MSSQL15.BI\SQLServerAgent
  - name: "Bob's disk"
    group: "Bob's files"
    type: Physical Disk
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
  - name: "Bob's file server"
    group: "Bob's files"
    type: File Server
    possible_owners: [NODE1, NODE2, NODE3, NODE4]
    dependencies: ["Bob's disk"]
  - name: 'MSMQ $prod'
    group: 'Queues $prod'
    type: MSMQ
    possible_owners: [NODE3, NODE4]
    registry_checkpoints: [{key: SOFTWARE\Microsoft\MSMQ}]
  - name: "Billing queue reader"
    group: "Billing [2]"
    type: Generic Service
    possible_owners: [NODE3, NODE4]
    dependencies: ["Billing service [2]"]
  - name: "Billing disk [1]"
    group: "Billing [1]"
    type: Physical Disk
    possible_owners: [NODE3, NODE4]
  - name: "Billing service [1]"
    group: "Billing [1]"
    type: Generic Service
    possible_owners: [NODE3, NODE4]
    dependencies: ["Billing disk [1]"]
    registry_checkpoints: [{key: "Software\\Contoso\\Bob's $Billing"}]
  - name: "Billing service [2]"
    group: "Billing [2]"
    type: Generic Service
    possible_owners: [NODE3, NODE4]
    registry_checkpoints: [{key: "Software\\Contoso\\Bob's $Billing"}]
    crypto_checkpoints: ['1\Microsoft Strong Cryptographic Provider\Billing']
  - name: "Billing web"
    group: "Billing [2]"
    type: Generic Service
    possible_owners: [NODE3, NODE4]
    dependencies: ["Billing queue reader"]
