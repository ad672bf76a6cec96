Stop-ClusterResource Payroll
try { try { Copy-Item a b } catch { Start-ClusterResource Payroll; throw } } finally { Stop-Transcript }
Set-ItemProperty HKLM:\Software\Acme\Payroll Port 1
Start-ClusterResource Payroll
