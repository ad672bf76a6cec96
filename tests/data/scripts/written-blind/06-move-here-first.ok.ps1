# Correct: ReportsRole is brought online on this node before the local edit, then moved back.
$ErrorActionPreference = 'Stop'
$original = (Get-ClusterGroup ReportsRole).OwnerNode.Name

if ($original -ne $env:COMPUTERNAME) {
    Move-ClusterGroup ReportsRole -Node $env:COMPUTERNAME | Out-Null
}
Start-ClusterGroup ReportsRole | Out-Null
Set-ItemProperty 'HKLM:\Software\Northwind\Reports' -Name Culture -Value 'en-GB'
Start-Sleep 5
if ($original -ne $env:COMPUTERNAME) {
    Move-ClusterGroup ReportsRole -Node $original | Out-Null
}
