# Loses: when no licence file is staged it returns before re-adding the checkpoint, so Edition never follows Orders to N2.
param([string]$LicenceFile = 'C:\Staging\orders.lic')
$cp = 'Software\Northwind\Orders'

Stop-ClusterResource Orders
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $cp -Force
Set-ItemProperty "HKLM:\$cp" Edition 'Enterprise'

if (-not (Test-Path $LicenceFile)) {
    Write-Warning 'No new licence, keeping the current one'
    Start-ClusterResource Orders
    return
}

Set-ItemProperty "HKLM:\$cp" Licence (Get-Content $LicenceFile -Raw)
Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $cp
Start-ClusterResource Orders
