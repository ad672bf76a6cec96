# Correct: the .NET write is made with the checkpoint removed, and the checkpoint is added back afterwards.
param([Parameter(Mandatory)][string]$Thumbprint)
$ErrorActionPreference = 'Stop'
$sub = 'Software\Northwind\Orders'

Get-ClusterResource Orders | Stop-ClusterResource
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName $sub -Force
try {
    [Microsoft.Win32.Registry]::SetValue("HKEY_LOCAL_MACHINE\$sub\Tls", 'Thumbprint', $Thumbprint)
}
catch {
    Write-Warning "Certificate was not changed: $($_.Exception.Message)"
}
Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint $sub
Get-ClusterResource Orders | Start-ClusterResource
