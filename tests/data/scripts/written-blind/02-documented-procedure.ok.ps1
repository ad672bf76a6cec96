# Correct: the checkpoint is removed for the offline edit and always added back before the start.
param([string]$Database = 'OrdersV8')
$ErrorActionPreference = 'Stop'
$key = 'Software\Northwind\Orders'

Stop-ClusterResource -Name Orders
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $key -Force
try {
    Set-ItemProperty "HKLM:\$key" -Name Database -Value $Database
    Remove-ItemProperty "HKLM:\$key" -Name MigrationPending -ErrorAction SilentlyContinue
}
finally {
    Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $key
    Start-ClusterResource -Name Orders
}
