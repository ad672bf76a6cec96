# Correct: splatted remove, edit and add, all on the owner node.
$ErrorActionPreference = 'Stop'
$remove = @{ ResourceName = 'Orders'; CheckpointName = 'Software\Northwind\Orders'; Force = $true }
$add = @{ ResourceName = 'Orders'; RegistryCheckpoint = $remove.CheckpointName }
$value = @{
    Path         = 'HKLM:\' + $remove.CheckpointName
    Name         = 'Warehouses'
    Value        = 'LON', 'AMS', 'DUB'
    PropertyType = 'MultiString'
    Force        = $true
}

Stop-ClusterResource Orders
Remove-ClusterCheckpoint @remove
try { New-ItemProperty @value }
finally { Add-ClusterCheckpoint @add }
Start-ClusterResource Orders
