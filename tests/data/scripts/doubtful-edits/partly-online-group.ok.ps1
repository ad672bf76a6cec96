if ((Get-ClusterGroup PayrollRole).State -ne 'Online') { Write-Warning 'partly online'; Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
