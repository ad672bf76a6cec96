# Loses: relative registry paths land under the checkpointed key while Orders is offline.
Get-ClusterGroup OrdersRole | Get-ClusterResource |
    Where-Object { $_.ResourceType -like 'Generic Service' } |
    Stop-ClusterResource

Push-Location HKLM:\Software\Northwind
if (-not (Test-Path .\Orders\Features)) { New-Item .\Orders\Features | Out-Null }
Set-ItemProperty .\Orders\Features -Name SplitShipments -Value 1
Pop-Location

Start-ClusterGroup OrdersRole
