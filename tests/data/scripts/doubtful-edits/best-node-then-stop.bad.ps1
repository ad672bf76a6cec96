Start-ClusterGroup PayrollRole -ChooseBestNode
Stop-ClusterResource Payroll
Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1
Start-ClusterResource Payroll
