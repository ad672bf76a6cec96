# Correct: OrdersSetup is a sibling of the checkpointed key, not part of it.
$history = 'HKLM:\Software\Northwind\OrdersSetup'

Stop-ClusterResource Orders
Get-ChildItem 'O:\Logs' -Filter *.log |
    Where-Object LastWriteTime -lt (Get-Date).AddDays(-30) |
    Remove-Item
if (-not (Test-Path $history)) { New-Item $history | Out-Null }
Set-ItemProperty $history -Name LastCleanup -Value (Get-Date -Format o)
Start-ClusterResource Orders
