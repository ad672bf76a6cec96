param($Role='PayrollRole')
Stop-ClusterGroup $Role
Get-ClusterGroup $Role | Get-ClusterResource | Where-Object ResourceType -eq 'Physical Disk' | Start-ClusterResource
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
Start-ClusterGroup $Role
