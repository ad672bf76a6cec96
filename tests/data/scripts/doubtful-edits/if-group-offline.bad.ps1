if ((Get-ClusterGroup PayrollRole).State -eq 'Offline') { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
