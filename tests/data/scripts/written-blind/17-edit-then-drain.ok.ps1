# Correct: Orders is edited online before the drain; only an uncheckpointed Windows key is edited afterwards.
$ErrorActionPreference = 'Stop'
Set-ItemProperty 'HKLM:\Software\Northwind\Orders' -Name RequireTls12 -Value 1
Start-Sleep 5

Suspend-ClusterNode -Name N1 -Drain -Wait
Set-ItemProperty 'HKLM:\SOFTWARE\Microsoft\.NETFramework\v4.0.30319' -Name SchUseStrongCrypto -Value 1 -Type DWord
Resume-ClusterNode -Name N1 -Failback Immediate
