# Correct: the value is written on the owner while Orders is online, and the restart comes afterwards.
param([int]$PoolSize = 64)
$ErrorActionPreference = 'Stop'
Import-Module FailoverClusters

Set-ItemProperty -Path 'HKLM:\SOFTWARE\Northwind\Orders' -Name PoolSize -Value $PoolSize -Type DWord
Start-Sleep -Seconds 5
Stop-ClusterResource -Name Orders | Out-Null
Start-ClusterResource -Name Orders | Out-Null
Write-Host "Orders restarted with PoolSize $PoolSize"
