if ((Get-ClusterGroup PayrollRole).OwnerNode.Name -ne $env:COMPUTERNAME) { throw 'x' }
Move-ClusterGroup PayrollRole -Node N2
Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434
