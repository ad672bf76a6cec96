# Further calls, by what each comes to. Many showed a kind of wording that was missing.
changed while stopped:
- We upgraded the application on both nodes with the role offline. When it came online the version
  number in the registry went back to the old one.
- I turned on Force Encryption yesterday. Today the clustered instance is failed on both nodes.
  Setting ForceEncryption to 0 does not help, it is 1 again after each try.
- The service pack fails on our cluster with an invalid default data path. I corrected the path
  in the registry, ran setup again, and the old path is back.
- We ran the Exchange Performance Optimizer on the cluster. It stopped the services and moved
  the logs. Afterwards the store looks for them in the old place.
- The backup client's password on our clustered scheduler keeps getting lost. I set it with the tool,
  bring the service online in the cluster, and it asks for the password again.
- I ran the vendor's optimizer, which stops the mail services, moves the database paths and starts them
  again. Afterwards the paths point to the old disk.
- SQL Server on our failover cluster doesn't come up since I changed the TCP port. I put the old port
  back with regedit but it never sticks.
- We deleted an obsolete registry key of our clustered app, and when the role starts, the key is there
  again.
- fixed the registry, started the service, wrong again
- Hi all, our WSFC hosted service refuses to launch because of a typo in its data path. I correct the
  typo in regedit, hit Bring Online, and the typo is back every single time. Driving me nuts.
- Took the role offline for maintenance, tweaked two values under the application's registry key, brought
  the role online. Both tweaks vanished.
- Whatever I type into the service's parameters, Failover Cluster Manager seems to reset it when the resource
  comes up.
- I removed a bogus startup parameter from SQL while the instance was down and it reappeared after the
  start
- The wizard stops the instance, writes the new paths and starts it - the new paths never take effect.
- The DHCP role on our cluster reads its database path from the registry. I pointed it to the new drive,
  clicked Start Role, and it looks for the old drive again.
- SQL FCI down. Wrong master path in SQLArg0. Edited. Start. Same wrong path. Edited again. Same.
- An intern mistyped the listener port yesterday. Today the clustered instance stays in Failed and regedit
  edits don't survive bringing it online.
- restored the application's registry branch from a reg file because it was damaged, then started the
  cluster resource. damaged again!
- I can set whatever I want under HKLM\Software\Contoso\Engine while the role is stopped, the cluster
  throws it away at startup.
- The telephony server in our cluster won't run because its SIP address is misspelled. I correct the spelling,
  press start, and the misspelling is in there once more.
- Our DBA shut the clustered instance down, moved the error log directory in the registry, and started
  it. It writes to the previous directory.
- 'Clustered monitoring agent: proxy entry cleared while it was off, entry full again once it was on.'
- I can't turn tracing off. Delete the value, bring up the role, value is present.
- I disabled TCP/IP on the clustered SQL instance by mistake. It won't come online now. I enable it again,
  and as soon as I start it's disabled again.
- We renamed the virtual server, and the old network name keeps coming back in the registry under the
  Cluster key of SQL Server whenever it comes online.
- I change the IP address SQL Server listens on in the registry while it's down, and when it comes online
  it's overwritten.
- We changed the location of the SQL error log file with the instance offline. After we start it the old
  location is back.
- Our backup client runs as a clustered service. I store its password with the service down, bring the
  resource up, and it says there is no password.
- I ran the Exchange optimizer to move the databases to a new disk. It stops the services and starts them.
  Now the store looks for the databases in the old place.
- 'Somebody set the clustered service to Disabled in services.msc. I can''t get rid of it: Manual turns
  into Disabled as soon as the cluster tries to bring it up.'
open:
- We added a third node. SQL Server starts on the two old ones but on the new one it listens on
  a different port.
- I set up a generic service in the cluster. It keeps its settings in the registry, and on the
  second node it starts with defaults.
- Our deployment script writes the app's registry settings with PowerShell. Since we use it, nothing
  we change arrives on the other node any more, although the key is in the checkpoint list.
- After failing over to the second node our application has lost its license key setting. On the first
  node it's all there.
- The ODBC data source we created exists on only one of the two cluster nodes, so reports fail after every
  failover.
- Incremental backups fail after a failover and want a full backup first, although the full backup ran
  yesterday on the other node.
- settings lost
- my setting is gone
- registry value wrong after failover
- The app's theme colour set in the registry is only right on NODE-A; whenever the role lands on NODE-B
  users see the default.
- Since the upgrade the clustered application asks for its license every time it runs on the standby machine.
- After last week's patching the failover cluster moved our database to the other box and the login mode
  went from mixed to Windows only.
- Why does our clustered app forget its proxy settings when the node is rebooted?
- config gone!!
- value changed back
- help, registry key disappeared from the cluster node
- reg setting reverts
- Registry editor was left open on node 2 with our key selected; after failover the app ran with stale
  settings.
- After a power outage both nodes were down. When SQL came back it had settings from weeks ago.
- Our billing engine uses French formats on server one and English ones on server two. We only ever configured
  it on server one.
- The new feature switch we set on the active node isn't active any more after the role was drained to
  its partner.
- An installer added a registry key on node A. When node A died, the service on node B complained that
  the key doesn't exist.
- Trace level of our clustered service drops to default each time we patch, because patching moves it
  around.
- PORT WRONG AGAIN
- the registry key keeps disappearing
- old settings since this morning
- Our service on the Windows cluster behaves strangely after the weekend, as if it had its old configuration.
- reg key vanishd after failovr
- Our document service in the failover cluster greets users in German on HOST-1 and in English on HOST-2.
- We lost power on one host, the role came up on its neighbour, and the tuning that a consultant did last
  year isn't there.
- A hotfix was installed on both servers. Ever since, the clustered queue uses compression or not, depending
  on where it runs.
- registry = old
- The full backup ran fine on node A. After a failover the incremental backup says that no full backup
  was ever made.
not put back:
- Event 1024 shows up whenever the queue service fails over, and its settings are from last month.
- 'I get event 1024 every time the group moves: the registry checkpoint could not be restored. The service
  starts anyway.'
- 'The network name resource fails to come online on the new node: it says the crypto checkpoint could
  not be restored, event 1121.'
not yet there:
- I changed the audit level on the node that owns SQL Server. The standby still has the old value
  in its registry. We haven't failed over yet.
- I added a trace flag on the active node. On the passive node regedit doesn't show it. Is replication
  broken?
- I changed the audit level of our clustered database this morning. The passive node still shows the previous
  level in the registry. Is replication broken?
- Do settings of a clustered instance replicate right away? I raised the number of error logs, but the
  passive server's registry still has the old number.
- The second node shows different values in the registry than the active one, is that normal?
- Set max connections in the registry of the owner. On the partner node regedit shows the previous number.
  Should I copy it over by hand?
- I doubled the cache size in the registry of the active host. The idle host is still on the former size.
  Do I need to repeat the edit there?
- I added a checkpoint for our key but I don't see the key on the other nodes. Is it broken?
certificate:
- Since we renewed the SSL certificate, the web role only starts on node 1. On node 2 it fails with a
  key not found error.
- Our reporting web service works on server A but on server B clients get TLS errors since we switched
  to the new cert.
- After the failover SQL says it cannot load the user-specified certificate. On the old node all is well.
- TLS works as long as the role is on HOST-1. On HOST-2 the listener does not come up since the certificate
  was replaced.
writer:
- Every ninety minutes a registry value of our clustered service jumps back to 0. Nobody restarts anything.
- The print spooler on our file cluster gets disabled every night.
- A value under our service's registry key changes back after about an hour, without any failover or restart.
- Windows Update service on the cluster nodes keeps turning itself off at 3 am although nobody touches
  the cluster.
- Every morning the recovery options of our clustered service are changed. No failover in the event log.
- Something resets a registry DWORD on both nodes about twice an hour
- Around half past two each night our clustered service's log level drops to 1, with no switch between
  hosts.
named writer:
- Domain policy keeps resetting the firewall settings on the cluster nodes.
- We use SCCM baselines and the TLS registry settings on our cluster nodes keep coming back.
- A compliance tool rewrites the audit setting of our clustered application.
share:
- Users lost access to a clustered share after it moved to another node, I had given them rights in Explorer.
- Folder share permissions reset themselves to Everyone whenever the file server role is failed over.
- share rights back to default after reboot of the file server cluster
- 'Access rights on the clustered share: I tick them in the folder''s properties, and they''re unticked
  after the next restart.'
replicas:
- After our Always On availability group failed over, the SQL Agent jobs were missing on the new primary.
- sql logins missing on secondary replica after AG failover
- linked servers do not exist on the other replica
- New logins don't show up on the readable secondary of our availability group.
files:
- SQL won't start on node 2 because the tempdb folder on the local SSD doesn't exist there.
- Reports that users uploaded yesterday vanished after the failover. When we failed back they
  were there again.
- I edited web.config on our IIS cluster, and after failover the site uses the old one.
- We keep the settings in an ini file in Program Files. After failover the application uses old settings.
- Files on the D drive of node 1 are not on node 2.
- After failover our app can't find C:\App\settings.xml
- The role's log4j.properties on HOST-2 is an old copy.
- tempdb folder doesn't exist on the second node so SQL won't start after failover.
computer:
- A scheduled task we created doesn't exist on the other node after failover.
- The firewall rule for our app exists on node 1 but clients can't connect after the role moves to node
  2.
- printer drivers only installed on one cluster node
- Nightly cleanup task in Task Scheduler only runs when the role is on HOST-1.
- The environment variable I set for the service is not there after a failover.
- SQL Server alias works on one node but not on the other.
- Performance counters for SQL are missing on one node.
- Lock pages in memory works on one node and not after failover.
account:
- We changed the password of the service account, now SQL Server starts on one node but gets a logon failure
  on the other after a failover.
- 'The clustered service won''t start on the second node: error 1069, the service did not start due to
  a logon failure.'
- Since the service account got a new password, the instance starts on HOST-1, and HOST-2 reports a logon
  failure.
cluster database:
- The preferred owner of our role is wrong again after we rebooted.
- I changed the IP address of the cluster role and it shows the old address again
- The failover threshold I set goes back to 1
- quorum witness setting lost
- The dependency between disk and network name disappeared.
other cluster:
- Our DHCP failover partner does not have the reservations that I made on the first server.
- Our Kubernetes pods lose their environment settings after every restart.
- my postgres patroni cluster lost its config after failover
- docker swarm service lost its configuration after restart
- Our VMware HA cluster restarts the VM with old registry settings.
person:
- My browser bookmarks are gone.
- Mapped drives of my users disappear after each logon.
- Excel forgets my recent documents
not a checkpoint:
- The cluster is slow since Monday.
- How do I add a third node?
- Failover takes ten minutes, how can I speed it up?
- Users can't connect to the file server.
- Our SQL Server crashed twice this week.
- What is a checkpoint?
- my cat is gone
- The failover cluster validation wizard reports a warning about the network.
- backup fails with VSS error
- How can I see which keys are replicated?
- Patching our two-node cluster took all night. Is that normal?
- The dashboard says one node is paused.
bound:
- The app stores an encrypted password in the registry. After each failover we must type it in
  again, in either direction.
- The licence is tied to the hardware. I activate it on node A, fail over, and have to activate
  it on B. Back on A it is invalid again.
- The encryption key of our clustered reporting service has to be restored on every failover, and then
  the other server has the same problem.
- Each time the role changes sides I have to re-enter the encrypted connection password; after that the
  other side can't decrypt it any more.
- The master key only works on the node where I restored it last. Restoring on B breaks A, restoring on
  A breaks B.
- 'Password vault service: I unlock it on node1, works. Role moves to node2, locked. I unlock there, move
  back, locked on node1 again.'
- The report server asks for its encryption key after each change of hosts. I load the key, it's happy,
  and then the neighbour has lost it.
shared:
- We have two SQL instances on the cluster that both use the same Key Vault connector. When one
  fails over to the other's node, the other loses access to its keys.
- We have two SQL instances. When the second instance fails over to the node of the first, the first one
  suddenly has the other's encryption provider settings.
- Instance B was moved onto the node where instance A runs and A's settings got replaced by B's.
- Two print services share a cluster. As soon as the second service is brought to the same node the first
  one picks up the wrong port.
- We have two SQL instances on the cluster using Azure Key Vault. When both end up on the same node, one
  of them loses access to its keys.
not saved yet:
- We changed a setting and two seconds later the node bluescreened. On the other node the setting
  has its old value.
- The admin changed a registry setting and a few seconds later the server lost power. On the other node
  the old value is active.
- I changed a setting and ten seconds later the node blue-screened. On the other node the setting is the
  old one.
database:
- After failover some rows are missing from a table.
- max server memory is back to default after failover of the SQL cluster
coordinator:
- MSDTC network access settings revert on our cluster after restart
- DTC on the cluster doesn't keep its authentication setting
cluster service:
- clussvc is disabled after every policy refresh
- ClusSvc ends up disabled on whichever server I look at, every couple of hours.
storage:
- We lost a disk in the storage array and the CSV is offline.
started outside:
- We fixed the startup parameters last month and started SQL with net start. It ran fine for weeks. Last
  night it failed over and the old parameters are back.
- SQL starts fine from the command line after my fix, but through the cluster manager it fails with the
  old path.
changed elsewhere:
- My colleague edited the registry on node B while SQL was running on node A. After the failover
  his edit was gone.
- I changed the registry value on the passive node, then failed over to it, and my change was gone.
- After installing a cumulative update on the passive node and failing over, the version number in the
  registry is the old one again.
- I was logged on to node 2 and changed the timeout in regedit. The role was running on node 1. After
  moving it to node 2 the timeout is the old one.
resource made anew:
- We dropped the SQL Server resource by mistake and created it again by hand. Since then settings
  no longer follow a failover.
- We deleted the generic service resource and created it again. Since then the settings don't follow to
  the other node.
- We rebuilt the cluster resource from scratch last month. Now settings no longer follow it to the other
  node.
old backup:
- We restored the cluster configuration from last week's backup and now the application has its old settings
  again.
copy lost:
- After we replaced the quorum disk, the Exchange resources won't come online. The cluster log says a
  checkpoint file can't be found.
other view:
- Our 32-bit service is clustered and I added its key for registry replication, but the settings never
  show up on the other node.
resource property:
- I changed the startup parameters of a generic service in services.msc, and the cluster sets them back
  every time it comes online.
virtual machine:
- My VM settings changed in Hyper-V Manager are lost after live migration.
manual start:
- I set the clustered SQL Server service to Automatic and it keeps going back to Manual.
no cluster:
- Our standalone server, no cluster, loses a registry value at each reboot.
in memory:
- I turned on a trace flag with DBCC TRACEON and it's off after the failover.
made anew:
- The event log is full of event 1080 every few seconds, the cluster could not write a checkpoint file.
  Exchange seems to run fine.
master key:
- After failover SQL Server says an error occurred during service master key decryption. On the
  first node it is fine.
other meaning:
- SQL Server checkpoints take very long on our cluster since the failover and the log is growing.
- I can't delete a checkpoint of a clustered VM, it keeps coming back in Hyper-V.
windows key:
- We disabled TLS 1.0 in the registry. After failover the scanner finds it enabled again.
dynamic port:
- The SQL Server port changes after each restart. It is a named instance with dynamic ports.
not listed:
- Get-ClusterCheckpoint returns nothing for our SQL instance, and the nodes have different startup
  parameters after each failover.
