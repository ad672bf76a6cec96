$state = (Get-ClusterResource Payroll).State
if ($state -eq 'Offline') { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
