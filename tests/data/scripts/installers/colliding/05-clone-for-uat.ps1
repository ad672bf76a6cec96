# Builds a UAT copy of a production service resource.
param([string]$Source = 'Ledger Service', [string]$Group = 'LEDGER-UAT')

$src = Get-ClusterResource $Source
Add-ClusterGroup -Name $Group | Out-Null
$copy = Add-ClusterResource -Name "$Source UAT" -Group $Group -ResourceType $src.ResourceType.Name
$copy | Set-ClusterParameter -Multiple @{ ServiceName = 'FabLedgerUat'; StartupParameters = '/uat' }

foreach ($p in 'RestartAction', 'RestartThreshold', 'PendingTimeout') {
    $copy.$p = $src.$p
}
Get-ClusterCheckpoint -ResourceName $Source | ForEach-Object {
    Add-ClusterCheckpoint -ResourceName $copy.Name -RegistryCheckpoint $_.Name
}

Start-ClusterGroup $Group
