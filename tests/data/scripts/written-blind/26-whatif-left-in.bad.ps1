# Loses: -WhatIf was left on the checkpoint removal, so the offline edit is still overwritten.
$key = 'Software\Northwind\Orders'

Stop-ClusterResource -Name Orders
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $key -Force -WhatIf
Set-ItemProperty -Path "HKLM:\$key" -Name Currency -Value 'EUR'
if (-not (Get-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint)) {
    Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $key
}
Start-ClusterResource -Name Orders
