if ((Get-ClusterResource Payroll).State -ne 'Offline') { throw 'Take Payroll offline first' }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
Start-ClusterResource Payroll
