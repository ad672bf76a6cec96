param([switch]$DryRun)
Stop-ClusterResource Payroll
Start-ClusterResource Payroll -WhatIf:$DryRun
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
