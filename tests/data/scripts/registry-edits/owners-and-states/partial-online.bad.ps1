Stop-ClusterResource Payroll
if ((Get-ClusterGroup PayrollRole).State -eq 'Offline') { Start-ClusterGroup PayrollRole }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
Start-ClusterGroup PayrollRole
