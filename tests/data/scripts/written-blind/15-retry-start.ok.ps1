# Correct: the write is reached only after a retry loop has confirmed that Orders is online.
Stop-ClusterResource Orders | Out-Null
Remove-Item 'O:\Data\*.lck' -Force

$attempt = 0
do {
    $attempt++
    Start-ClusterResource Orders -ErrorAction SilentlyContinue | Out-Null
    Start-Sleep -Seconds 10
    $online = (Get-ClusterResource Orders).State -eq 'Online'
} until ($online -or $attempt -ge 5)

if (-not $online) {
    Write-Error 'Orders did not start'
    exit 1
}
Set-ItemProperty 'HKLM:\Software\Northwind\Orders' -Name LastRecovery -Value (Get-Date -Format s)
