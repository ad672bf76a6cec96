if ((Get-ClusterGroup PayrollRole).OwnerNode.Name -ne $env:COMPUTERNAME -and (Test-Path HKLM:\SOFTWARE\Acme\Payroll)) { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
