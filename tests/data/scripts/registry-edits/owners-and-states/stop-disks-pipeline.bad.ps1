$disks = Get-ClusterResource | Where-Object ResourceType -eq 'Physical Disk'
$disks | Stop-ClusterResource
$disks | Start-ClusterResource
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
Start-ClusterGroup PayrollRole
