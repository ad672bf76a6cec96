Stop-ClusterGroup PayrollRole
Get-ClusterResource | Where-Object ResourceType -eq 'Physical Disk' | Where-Object OwnerGroup -eq 'PayrollRole' | Start-ClusterResource
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
Start-ClusterGroup PayrollRole
