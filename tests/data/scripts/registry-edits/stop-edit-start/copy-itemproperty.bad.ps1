Stop-ClusterResource Payroll
Copy-ItemProperty -Path HKLM:\Software\Acme\Template -Destination HKLM:\Software\Acme\Payroll -Name Port
Start-ClusterResource Payroll
