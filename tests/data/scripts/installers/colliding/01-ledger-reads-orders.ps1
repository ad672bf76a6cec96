# CHG-2041: Ledger 5.2 reads the order feed settings, so they must follow it on failover.
Import-Module FailoverClusters
$ErrorActionPreference = 'Stop'
Start-Transcript C:\Logs\CHG-2041.log

try {
    Stop-ClusterResource -Name 'Ledger Service'
    Add-ClusterCheckpoint -ResourceName 'Ledger Service' -RegistryCheckpoint 'SOFTWARE\Fabrikam\Orders'
}
catch {
    Write-Warning "Change failed: $_"
}
finally {
    Start-ClusterResource -Name 'Ledger Service'
    Get-ClusterCheckpoint -ResourceName 'Ledger Service'
    Stop-Transcript
}
