Stop-ClusterResource Payroll -Wait 0
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
Start-ClusterResource Payroll
