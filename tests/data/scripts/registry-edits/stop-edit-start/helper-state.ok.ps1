function Set-State($State) { if ($State -eq 'Online') { Start-ClusterResource Payroll } else { Stop-ClusterResource Payroll } }
Set-State Offline
Copy-Item C:\a.dll D:\a.dll
Set-State Online
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
