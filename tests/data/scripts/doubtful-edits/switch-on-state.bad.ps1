switch ((Get-ClusterResource Payroll).State) { 'Offline' { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 } }
