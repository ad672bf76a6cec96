# Loses: the wrapper runs the registry edit between stopping and starting Orders.
function Invoke-WithDowntime {
    param(
        [Parameter(Mandatory)][string]$Resource,
        [Parameter(Mandatory)][scriptblock]$Action
    )
    Stop-ClusterResource -Name $Resource | Out-Null
    try { & $Action }
    finally { Start-ClusterResource -Name $Resource | Out-Null }
}

Invoke-WithDowntime -Resource Orders -Action {
    Remove-Item "$env:ProgramData\Northwind\cache\*" -Recurse -Force
    Set-ItemProperty 'HKLM:\Software\Northwind\Orders' CacheSizeMB 2048
}
