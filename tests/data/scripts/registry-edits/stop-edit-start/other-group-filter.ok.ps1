Get-ClusterResource | Where-Object { $_.OwnerGroup -eq 'BillingRole' } | Stop-ClusterResource
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
Start-ClusterGroup BillingRole
