# Ledger 6 changes the service name, so the cluster resource is rebuilt.
$ErrorActionPreference = 'Stop'
$name = 'Ledger Service'

Stop-ClusterGroup LEDGER
Remove-ClusterResource -Name $name -Force

$p = Start-Process msiexec.exe '/i C:\Install\Ledger6.msi /qn' -Wait -PassThru
if ($p.ExitCode -notin 0, 3010) { throw "msiexec: $($p.ExitCode)" }

Add-ClusterResource -Name $name -Group LEDGER -ResourceType 'Generic Service' |
    Set-ClusterParameter -Name ServiceName -Value FabLedger6
Add-ClusterResourceDependency -Resource $name -Provider 'Ledger Disk'
Add-ClusterCheckpoint -ResourceName $name -RegistryCheckpoint 'SOFTWARE\Fabrikam\Shared'

# Keep it on its usual pair
Set-ClusterOwnerNode -Group LEDGER -Owners N3, N4
Start-ClusterGroup LEDGER
