while ((Get-ClusterResource Payroll).State -eq 'Online') { Stop-ClusterResource Payroll }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
Start-ClusterResource Payroll
