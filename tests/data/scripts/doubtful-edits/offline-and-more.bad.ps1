if ((Get-ClusterResource Payroll).State -eq 'Offline' -and (Test-Path HKLM:\SOFTWARE\Acme\Payroll)) { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
