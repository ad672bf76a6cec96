param([string]$Spare = 'N5')

Install-WindowsFeature Failover-Clustering -ComputerName $Spare -IncludeManagementTools
Add-ClusterNode -Cluster CLU1 -Name $Spare

$layout = @{
    Orders = 'N1', 'N2'
    Ledger = 'N3', 'N4'
}
# N+1: the spare backs up both pairs
$layout.GetEnumerator() | ForEach-Object {
    $nodes = $_.Value + $Spare
    Get-ClusterGroup -Cluster CLU1 -Name $_.Key |
        Get-ClusterResource |
        Set-ClusterOwnerNode -Owners $nodes
}
