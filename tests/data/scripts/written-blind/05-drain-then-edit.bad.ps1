# Loses: draining N1 moves Orders to N2, so the local edit is on a passive node and failback overwrites it.
$ErrorActionPreference = 'Stop'
Suspend-ClusterNode -Name $env:COMPUTERNAME -Drain -Wait

Restart-Service -Name W32Time
Set-ItemProperty -Path 'HKLM:\Software\Northwind\Orders' -Name ClockSkewSeconds -Value 30

Resume-ClusterNode -Name $env:COMPUTERNAME -Failback Immediate
Get-ClusterGroup | Format-Table Name, OwnerNode, State
