param([switch]$StopOnly)
try { if ($StopOnly) { Stop-ClusterResource Payroll; exit 0 } } finally { Stop-Transcript }
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
