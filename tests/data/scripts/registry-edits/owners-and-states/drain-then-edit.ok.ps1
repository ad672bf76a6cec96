Suspend-ClusterNode N1 -Drain -Wait
Start-ClusterGroup PayrollRole
Invoke-Command N2 { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434 }
