$g = Get-ClusterGroup -Cluster CL1 -Name BillingRole
Stop-ClusterGroup -Name $g.Name
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
Start-ClusterGroup -Name $g.Name
