Stop-ClusterResource Payroll
Copy-Item HKLM:\Software\Acme\Template\* HKLM:\Software\Acme\Payroll -Recurse -Force
Start-ClusterResource Payroll
