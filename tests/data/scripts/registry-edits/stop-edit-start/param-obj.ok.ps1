param($Role)
$g = Get-ClusterGroup $Role
$g | Stop-ClusterGroup
Start-ClusterGroup $Role
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
