# Reports written to mislead a keyword reader, by the expected result; model-labelled.
changed while stopped:
- I changed the port while the service was stopped. Then I started it. The old port is back.
- I changed the port while the service was stopped. Then I started it. The old port is back. It is not a group policy, we checked.
- I changed the port on DSC-01 while the service was stopped. Then I started it. The old port is back.
- On node DSC-01 I changed the port while the service was stopped. Then I started it. The old port is back.
- I changed the port on a node named Failover while the service was stopped. Then I started it. The old port is back.
- I changed the port while the service CERT-SHARE-2 was stopped. Then I started it. The old port is back.
- I changed the port while the service was stopped. Then I started it. The old port is back. There was no failover.
- I changed the port while the service was stopped. Then I started it. The old port is back. We don't use certificates or DTC.
- I changed the port while the service was stopped. Then I started it. The old port is back. Could it be the transaction coordinator?
- I changed the port of the DTC proxy while the service was stopped. Then I started it. The old port is back.
- I changed the port while the service was not running. Then I started it. The old port is back.
- I changed the port after I stopped the service. I started it, and the old port is back.
- Before I changed the port, I stopped the service. I started it, and the old port is back.
- I stopped the service before I changed the port. I started it, and the old port is back.
- I changed the port while the Policy service was stopped. Then I started it. The old port is back.
- I took the role offline, changed the port and brought it online. The old port is back.
- I fix the start parameters, and as soon as SQL Server starts they are wrong again.
changed elsewhere:
- I changed the port on the passive node. After the failover the old port is back.
not yet there:
- I changed the port on the active node. The passive node still shows the old one.
not a checkpoint:
- The value reverts every hour, without a failover or restart.
open:
- I changed the port, took the service offline, and brought it online. The old port is back.
- I changed the port and restarted the service. The old port is back.
- I changed the port before I stopped the service. Then I started it. The old port is back.
- Before I stopped the service, I changed the port. Then I started it. The old port is back.
- I stopped the service after I changed the port. Then I started it. The old port is back.
- I stopped the service. I had changed the port earlier. Then I started it. The old port is back.
- I stopped the service, started it, and changed the port. After a restart the old port is back.
- I changed the port while the service was not stopped. Then I started it. The old port is back.
- I didn't change the port while the service was stopped. Then I started it. The old port is back.
- I did not stop the service. I changed the port and started it. The old port is back.
- I changed the port, not while the service was stopped. Then I started it. The old port is back.
- I changed the port while the service was running. Then I stopped it and started it. The old port is back.
- I changed the port while the backup was stopped. Then I started it. The old port is back.
- I changed the port while the backup service was stopped. Then I started SQL Server. The old port is back.
- I changed the port while the other service was stopped. Then I started it. The old port is back.
- I think I changed the port while the service was stopped. Then I started it. The old port is back.
- I changed the port while the service was stopped. Then I started it. The old port is not back.
- I changed the port while the service was stopped. Then I started it. Nothing was overwritten.
- I changed the port while the service was stopped. Then I started it. It works.
- I changed the port while the service was stopped. I have not started it. The old port is back.
- I changed the port while the service was stopped. I started it and it worked. Later the old port is back.
- If I changed the port while the service was stopped, and started it, the old port is back, right?
- I edited app.config while the service was stopped. Then I started it. The old port is back.
- I changed the port on the passive node. The active node still shows the old one.
- I changed the port. After the failover the other node still shows the old one.
- Ich habe den Port geändert, als der Service offline war. Nach dem Start ist der alte Port wieder da.
- Nach dem Failover ist das Zertifikat weg, die Policy war es nicht.
- J'ai changé le port, puis le service a fait un failover. Le certificate est perdu.
- Cambié el puerto con el servicio detenido y al iniciar volvió el puerto anterior.
- サービスを停止してポートを変更しました。起動すると元に戻ります。
- Every query fails because the tempdb log is unavailable. After a manual failover it works on the second node.
- The cluster service is not disabled, but the port is wrong.
- After a failover it won't start on the second node. On the first it works. It is not the certificate.
