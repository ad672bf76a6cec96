try { Stop-ClusterResource Payroll; Copy-Item a b } catch { Write-Warning $_; Start-ClusterResource Payroll }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
Start-ClusterResource Payroll
