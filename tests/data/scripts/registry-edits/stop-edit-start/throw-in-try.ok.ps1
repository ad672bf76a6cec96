try {
  Start-ClusterResource Payroll
  if ((Get-ClusterResource Payroll).State -ne 'Online') { Stop-ClusterResource Payroll; throw 'did not start' }
} catch { Write-Error $_; exit 1 }
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
