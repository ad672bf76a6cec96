# Role: 0 = none, 1 = cluster only, 3 = cluster and client
$plan = @{
    '192.0.2.0'    = @{ Name = 'Management';    Role = 3 }
    '198.51.100.0' = @{ Name = 'LiveMigration'; Role = 1 }
    '203.0.113.0'  = @{ Name = 'iSCSI';         Role = 0 }
}
foreach ($net in Get-ClusterNetwork) {
    $want = $plan[$net.Address]
    if (!$want) { Write-Warning "Unknown subnet $($net.Address)"; continue }
    $net.Name = $want.Name
    $net.Role = $want.Role
}

$exclude = (Get-ClusterNetwork | ? Name -ne 'LiveMigration').Id -join ';'
Get-ClusterResourceType -Name 'Virtual Machine' |
    Set-ClusterParameter -Name MigrationExcludeNetworks -Value $exclude

Get-ClusterNetworkInterface | sort Network, Node | ft Node, Network, Address, State
