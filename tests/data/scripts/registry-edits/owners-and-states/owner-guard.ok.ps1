if ((Get-ClusterGroup PayrollRole).OwnerNode.Name -ne 'N2') { throw 'Payroll must be on N2' }
Invoke-Command -ComputerName N2 { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434 }
