if (Get-ClusterGroup PayrollRole) { Stop-ClusterResource Payroll }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
