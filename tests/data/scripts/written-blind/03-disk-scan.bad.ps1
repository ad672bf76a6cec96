# Loses: stopping the disk takes Orders offline too, and starting only the disk leaves Orders offline for the write.
$ErrorActionPreference = 'Stop'
$disk = Get-ClusterResource -Name 'Orders Disk'

$disk | Stop-ClusterResource
Start-Sleep -Seconds 30   # storage team switches paths
$disk | Start-ClusterResource
Repair-Volume -DriveLetter O -Scan

New-Item 'O:\Spool2' -ItemType Directory -Force | Out-Null
Set-ItemProperty 'HKLM:\Software\Northwind\Orders' -Name SpoolDirectory -Value 'O:\Spool2'
Start-ClusterGroup OrdersRole
