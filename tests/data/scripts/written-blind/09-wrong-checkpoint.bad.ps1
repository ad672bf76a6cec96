# Loses: it lifts the Reports checkpoint but edits the Orders key offline, whose checkpoint is still there.
$cp = @{ ResourceName = 'Reports' }
$cpKey = 'Software\Northwind\Reports'

Stop-ClusterResource -Name Orders
Remove-ClusterCheckpoint @cp -CheckpointName $cpKey -Force
Set-ItemProperty -Path HKLM:\Software\Northwind\Orders -Name ArchiveAfterDays -Value 180
Add-ClusterCheckpoint @cp -RegistryCheckpoint $cpKey
Start-ClusterResource -Name Orders
