# Correct: -Offline both stops Orders and lifts the checkpoint; without it the edit is made online.
param([switch]$Offline, [int]$BatchSize = 100)
$ErrorActionPreference = 'Stop'
$key = 'Software\Northwind\Orders'

if ($Offline) {
    Stop-ClusterResource Orders
    Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $key -Force
}
try {
    Set-ItemProperty "HKLM:\$key" -Name BatchSize -Value $BatchSize
}
finally {
    if ($Offline) {
        Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $key
        Start-ClusterResource Orders
    }
}
