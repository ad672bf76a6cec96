Start-ClusterGroup PayrollRole -ChooseBestNode
Invoke-Command -ComputerName N1 { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1 }
