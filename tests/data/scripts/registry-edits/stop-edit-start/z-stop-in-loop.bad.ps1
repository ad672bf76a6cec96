foreach ($r in 'Payroll','Billing') { Stop-ClusterResource $r }
foreach ($n in 'A','B') { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name $n -Value 1 }
Start-ClusterResource Payroll
