# Loses: the checkpoint is added back before the last offline write, so SchemaVersion reverts.
$ErrorActionPreference = 'Stop'
$checkpoint = 'Software\Northwind\Orders'
$path = "HKLM:\$checkpoint"

Stop-ClusterResource Orders
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $checkpoint -Force
Set-ItemProperty $path -Name Database -Value 'OrdersV7'
Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $checkpoint

# Stamp the version last so that a half-finished upgrade can be detected
Set-ItemProperty $path -Name SchemaVersion -Value 7
Start-ClusterResource Orders
