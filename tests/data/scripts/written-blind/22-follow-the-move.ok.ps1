# Correct: after the move the write is sent to the new owner, where Orders is online.
$ErrorActionPreference = 'Stop'
Stop-ClusterGroup OrdersRole
Move-ClusterGroup OrdersRole -Node N2
Start-ClusterGroup OrdersRole

$owner = (Get-ClusterGroup OrdersRole).OwnerNode.Name
reg add "\\$owner\HKLM\Software\Northwind\Orders" /v ActiveSite /d Secondary /f
Write-Host "Orders is running on $owner"
