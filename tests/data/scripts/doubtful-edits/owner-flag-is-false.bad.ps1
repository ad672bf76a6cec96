$isOwner = (Get-ClusterGroup PayrollRole).OwnerNode.Name -eq $env:COMPUTERNAME
if ($isOwner -eq $false) { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
