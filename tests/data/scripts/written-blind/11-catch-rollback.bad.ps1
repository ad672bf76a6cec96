# Loses: when the health check fails, the rollback value is written offline and the bad value comes back.
$ErrorActionPreference = 'Stop'
$key = 'HKLM:\Software\Northwind\Orders'
$previous = Get-ItemPropertyValue $key -Name ListenPort

try {
    Set-ItemProperty $key -Name ListenPort -Value 8443
    Stop-ClusterResource Orders
    Start-ClusterResource Orders
    Start-Sleep 15
    if (-not (Get-NetTCPConnection -State Listen | Where-Object LocalPort -eq 8443)) {
        throw 'Orders is not listening on 8443'
    }
}
catch {
    Write-Warning "Rolling back: $_"
    Stop-ClusterResource Orders
    Set-ItemProperty $key -Name ListenPort -Value $previous
    Start-ClusterResource Orders
    exit 1
}
