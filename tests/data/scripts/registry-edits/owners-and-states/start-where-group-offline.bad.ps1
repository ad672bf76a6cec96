Stop-ClusterResource Payroll
Get-ClusterGroup PayrollRole | Where-Object State -eq 'Offline' | Start-ClusterGroup
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
