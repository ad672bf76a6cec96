Stop-ClusterResource Payroll
$g = Get-ClusterGroup PayrollRole
if ($g.State -eq 'Offline') { $g | Start-ClusterGroup }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
