# Clears the validation warning about resources that cannot run on every node.
[CmdletBinding()]
param([string]$Cluster = 'CLU1')

$nodes = (Get-ClusterNode -Cluster $Cluster).Name
$fixed = 0
foreach ($r in Get-ClusterResource -Cluster $Cluster) {
    $current = ($r | Get-ClusterOwnerNode).OwnerNodes.Name
    if (Compare-Object $nodes @($current)) {
        Write-Verbose "Resetting $($r.Name), was $current"
        $r | Set-ClusterOwnerNode -Owners $nodes
        $fixed++
    }
}
"$fixed resource(s) corrected"
