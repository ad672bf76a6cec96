# Written after the vocabulary, in other words than it was made for; by what each comes to.
changed while stopped:
- Our payroll engine is a Generic Service in a cluster. It died on a bad connection string. I repair
  the string in the registry editor, right-click, Bring Online, and it dies again because the bad string
  has returned.
- Vendor support had us stop the role, import their reg file, and start the role. The import has no
  effect, the old licence server is still in use.
- The fax service was set to Disabled by a hardening script at lunchtime. Tonight's restart failed and
  whatever startup type I choose is Disabled again a second later.
- 'Uninstalled an add-on of our clustered app during downtime. Next start: the add-on''s keys are all
  back and it crashes.'
- 'Reporting role offline since Tuesday: somebody fat-fingered the temp folder. I put the right folder
  in, press Bring Online, it fails, I look and there''s the fat-fingered folder.'
open:
- The call centre software plays English prompts after a failover to SRV-B, and French ones, as configured,
  on SRV-A.
- 'Wir mussten... sorry, English: after node exchange the service says "registry subkey Queues not found".
  Old node has it.'
- After the cumulative update, sa can log in only while the instance sits on the first machine.
- Group moved last night due to a memory fault. Since then the integration service uses the sample configuration
  from the installer.
- my registry change did not survive
- lost settings on cluster, help
- The cluster undoes my edit! Took the instance down, raised the heap size in HKLM, took it up, heap
  size is the small one.
- Applied a vendor registry patch with the clustered service halted. No trace of the patch once the
  service runs.
- Kerberos setting of our clustered app works on ALPHA, on BETA it is as if we never configured it.
- We got a third node last month. Yesterday the database role ran there for the first time and came
  up without our custom audit path.
- everything is back to factory settings
- reg key value is different today
- Our clustered service lost its port number
not yet there:
- Turned on extended logging for the clustered engine this morning, registry on the standby still says
  0. Bug?
- 'Regedit on both machines: MaxThreads is 64 here where the role runs, 32 over there. I only changed
  it an hour ago.'
- Just switched compression on for our clustered service. In the other server's regedit it's still 0
  - normal?
writer:
- The SMTP relay entry of our clustered application is emptied every Sunday at 4 am. The role stays
  where it is the whole time.
- Spooler startup type on the cluster flips to Disabled roughly every 90 min
cluster service:
- Fresh 2022 cluster. The Cluster Service goes to Disabled on one node, I re-enable it, two hours later
  the other node.
- the cluster service won't stay enabled on our nodes
certificate:
- New wildcard cert thumbprint entered for the clustered gateway. Fine on GW1. When GW2 takes over,
  clients are refused.
- 'clustered IIS / https: works on node 1, after moving it to node 2 browsers say certificate invalid'
bound:
- Our token service keeps an encrypted secret. After a failover it reports "bad data", I import the
  secret, fine. After the failback the same "bad data" on the first machine.
- After every switch of nodes our SSO server can't read the master secret until I restore it, and when
  it goes back the original node can't read it either.
shared:
- We consolidated two licence managers on one cluster. Since the second one moved in next to the first,
  the first one hands out the second one's licences.
share:
- Granted Marketing modify rights on the Projects share through Explorer; since last night's failover
  they are read only again.
- We removed a group from the share rights on the clustered file server in Windows Explorer. Two weeks
  later, after patch night, the group has access again.
files:
- The hosts file on one node has an entry that the other lacks, so our service breaks after failover.
computer:
- Time zone differs after the role moved to the other machine.
- ODBC driver is only installed on node A, app fails on node B
replicas:
- Agent jobs are missing after our AG fails over to the other replica.
- 'AlwaysOn AG: server level settings differ on the replicas'
account:
- After the quarterly password change of the service account the instance refuses to start on the standby
  with a logon failure.
- 'service doesn''t start on node2: The account name is invalid or password is incorrect (changed the
  password last week, node1 is OK)'
coordinator:
- We ticked "Network DTC Access" for the clustered DTC, applied, and now the DTC resource fails and
  unticking does not stick.
- Clustered DTC won't come online after I disabled inbound transactions, re-enabling has no effect
not a checkpoint:
- Opening the cluster console takes forever.
- Our website is slow after the last Windows update.
- cluster validation fails on storage
- which ports does a failover cluster need?
- The backup of our SQL cluster takes too long.
cluster database:
- Preferred owners list resets
