# Correct: both the change and its rollback are written while Orders is online.
$ErrorActionPreference = 'Stop'
$key = 'HKLM:\Software\Northwind\Orders'

function Restart-Orders {
    Stop-ClusterResource Orders | Out-Null
    Start-ClusterResource Orders | Out-Null
}

$old = (Get-ItemProperty $key).PricingEngine
Set-ItemProperty $key PricingEngine 'v2'
Restart-Orders
Start-Sleep 20
if (Select-String -Path 'O:\Logs\orders.log' -Pattern 'pricing fallback' -Quiet) {
    Write-Warning 'New engine is unhealthy, reverting'
    Set-ItemProperty $key PricingEngine $old
    Restart-Orders
}
