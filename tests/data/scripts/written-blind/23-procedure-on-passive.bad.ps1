# Loses: the offline procedure edits N1's copy, but Reports is owned by N2, whose old copy is checkpointed again.
$ErrorActionPreference = 'Stop'
$resource = 'Reports'
$key = "Software\Northwind\$resource"

Stop-ClusterResource $resource
Remove-ClusterCheckpoint -ResourceName $resource -CheckpointName $key -Force
try {
    Set-ItemProperty "HKLM:\$key" -Name ExportFormat -Value 'xlsx'
}
finally {
    Add-ClusterCheckpoint -ResourceName $resource -RegistryCheckpoint $key
    Start-ClusterResource $resource
}
