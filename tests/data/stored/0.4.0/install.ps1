$key = 'Software\Acme\Billing\Reports'
$checkpoint = @{ ResourceName = 'Reports'; RegistryCheckpoint = $key }
Add-ClusterCheckpoint @checkpoint
Set-ItemProperty -Path 'HKLM:\Software\Acme\Billing\Reports' -Name Port -Value 2
Start-ClusterResource -Name Reports
