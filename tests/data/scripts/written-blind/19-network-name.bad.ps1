# Loses: stopping Orders Name also stops Orders, which depends on it, before PublicUrl is written.
param([string]$DnsName = 'ORDERS2')

$name = Get-ClusterResource 'Orders Name'
Stop-ClusterResource $name.Name
$name | Set-ClusterParameter -Multiple @{ Name = $DnsName; DnsName = $DnsName }
sp HKLM:\Software\Northwind\Orders PublicUrl "https://$DnsName.northwind.example/"
Start-ClusterGroup OrdersRole
