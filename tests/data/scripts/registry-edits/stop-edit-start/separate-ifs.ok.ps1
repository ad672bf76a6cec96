param([ValidateSet('Stop','Configure','Start')]$Action)
if ($Action -eq 'Stop') { Stop-ClusterResource Payroll }
if ($Action -eq 'Configure') { Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1 }
if ($Action -eq 'Start') { Start-ClusterResource Payroll }
