# Calls for help after public accounts, in our words, with what a good answer must say.
- asked: We added a trace flag to our clustered SQL Server a while ago. After last night's reboot it
    won't start. I fix the startup parameters in the registry, and as soon as I try to start it they're
    wrong again.
  source: http://blogs.msdn.com/b/ewanf/archive/2008/12/13/performance-story-about-traceflag-t1118-and-the-cluster-registry-checkpoint-service.aspx
  verdict: checkpoint
  says:
  - stored copy over the change
  - Possibly in the registry of the other node
  - restart at a planned time
- asked: One of our clustered mail services won't come online. The startup type is Disabled. I set it
    to Manual, try again, and it's back to Disabled.
  source: https://ftp.zx.net.nz/pub/archive/ftp.microsoft.com/MISC/KB/en-us/290/651.HTM
  verdict: checkpoint
  says:
  - Never checkpoint the root key of a service
  - Manual
- asked: I changed the permissions on a share on our file cluster in Explorer. It worked for weeks,
    and after the failover the old permissions are back.
  source: https://technet.microsoft.com/en-us/library/cc738875(v=ws.10).aspx
  verdict: not a checkpoint
  says:
  - share permissions belong to the share
  - In your notes
  - Which version of Windows
- asked: I enabled named pipes for our clustered SQL Server. On this node it says enabled, on the other
    one disabled, even after I restarted SQL Server. Do I have to set it on both?
  source: http://blogs.msdn.com/b/jorgepc/archive/2007/12/28/sql-server-configuration-manager-odd-behavior-in-clustered-installation.aspx
  verdict: nothing wrong
  says:
  - Nothing is broken
  - Do not edit the passive node
- asked: We turned on encryption with our own certificate for a clustered SQL Server. It runs fine,
    but after a failover it won't start on the second node. Back on the first one it's fine.
  source: https://learn.microsoft.com/en-us/archive/blogs/jorgepc/enabling-certificate-for-ssl-on-a-sql-server-2005-clustered-installation
    and https://www.derekseaman.com/2013/09/sql-2012-failover-cluster-pt-12-kerberos-n.html
  verdict: not a checkpoint
  says:
  - On the node where it works
  - with its private key
  - Do not clear the thumbprint
  - still start on the first node
- asked: On one node our SQL cluster accepts SQL logins, on the other only Windows logins. It switches
    every time it fails over. The only thing we did lately was a service pack.
  source: https://blogs.msdn.microsoft.com/psssql/2010/07/09/why-is-my-sql-clustered-instance-changing-authentication-modes/
    and http://www.sqlserverf1.com/authentication-mode-changed-after-applying-service-pack-4-for-sql-server-2005/
  verdict: open
  says:
  - Get-ClusterCheckpoint
  - Id=1024,1121
- asked: On our new two-node cluster the Cluster service stops by itself and is set to Disabled. I enable
    it, it runs for a while, then the same again. Both nodes, but never at the same time.
  source: https://irishemin.github.io/knowledge_base/windows-server/failover-clustering/2024/08/19/windows-cluster-service-stopped-by-gpo/
  verdict: not a checkpoint
  says:
  - Cluster service is not a resource
  - group policy
  - Automatic
  - organizational unit
  - fixed intervals
- asked: SQL Server failed over last night and won't come online on the new node. The log says it can't
    find its Replication key in the registry. Nobody touched anything.
  source: https://www.mssqltips.com/sqlservertip/3440/registry-check-pointing-in-a-windows-cluster-to-bring-sql-server-online/
  verdict: open
  says:
  - Export the key on every node
  - Get-ClusterCheckpoint
- asked: Our clustered single sign-on service says after a failover that it can't load its secret. I
    restore the secret and it works. Then I fail back, and the first node has the same error. Whichever
    node I fix, the other one breaks.
  source: https://www.biztalkgurus.com/blogs/msft-biztalk-community/sso-master-secret-server-does-not-start-after-cluster-failover/
  verdict: checkpoint
  says:
  - only one computer can use
  - backup file of the secret
  - mean the same on every node
- asked: I changed the security settings of the transaction coordinator on our SQL cluster, the local
    one and the clustered one. Now the clustered one won't start and I can't undo it.
  source: https://lifeofageekadmin.com/resolving-distributed-transaction-issues-with-biztalk-ms-dtc-and-clustered-mssql-servers/
  verdict: open
  says:
  - may or may not be the cause
  - open transactions may be lost
  - Which settings were changed
