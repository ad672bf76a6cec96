$state = (Get-ClusterResource Payroll).State
if ($state -ne 'Online') { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434; Start-ClusterResource Payroll }
