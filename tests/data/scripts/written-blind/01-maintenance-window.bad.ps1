# Loses: MaxConnections is written while Orders is offline, so the start restores the old value.
param([ValidateRange(10, 5000)][int]$MaxConnections = 400)
$ErrorActionPreference = 'Stop'
Import-Module FailoverClusters

Write-Host "$(Get-Date -Format s) CHG-20417 starting"
Stop-ClusterResource -Name 'Orders' -Wait 120 | Out-Null
Set-ItemProperty -Path 'HKLM:\SOFTWARE\Northwind\Orders' -Name MaxConnections -Value $MaxConnections -Type DWord
Start-ClusterResource -Name 'Orders' -Wait 120 | Out-Null
Write-Host "$(Get-Date -Format s) CHG-20417 complete"
