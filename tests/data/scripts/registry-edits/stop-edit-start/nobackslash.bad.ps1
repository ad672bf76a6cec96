Stop-ClusterResource Payroll
Set-ItemProperty HKLM:Software\Acme\Payroll Port 1
Start-ClusterResource Payroll
