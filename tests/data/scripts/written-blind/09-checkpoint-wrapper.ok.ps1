# Correct: the wrapper lifts the checkpoint around the edit and restores it before starting.
$ErrorActionPreference = 'Stop'

function Edit-ClusteredKey {
    param([string]$Resource, [string]$Key, [scriptblock]$Edit)
    Stop-ClusterResource -Name $Resource | Out-Null
    Remove-ClusterCheckpoint -ResourceName $Resource -CheckpointName $Key -Force
    try { & $Edit "HKLM:\$Key" }
    finally {
        Add-ClusterCheckpoint -ResourceName $Resource -RegistryCheckpoint $Key | Out-Null
        Start-ClusterResource -Name $Resource | Out-Null
    }
}

Edit-ClusteredKey -Resource Orders -Key 'Software\Northwind\Orders' -Edit {
    param($path)
    Set-ItemProperty $path -Name QueueMode -Value 'Durable'
}
