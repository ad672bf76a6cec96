[CmdletBinding(SupportsShouldProcess)]
param([string]$Name = 'CLU1')

$baseline = [ordered]@{
    SameSubnetDelay      = 1000
    SameSubnetThreshold  = 20
    CrossSubnetDelay     = 1000
    CrossSubnetThreshold = 40
    RouteHistoryLength   = 40
    BlockCacheSize       = 2048
}
$cluster = Get-Cluster -Name $Name
foreach ($setting in $baseline.GetEnumerator()) {
    $current = $cluster.($setting.Key)
    if ($current -eq $setting.Value) { continue }
    if ($PSCmdlet.ShouldProcess($setting.Key, "$current -> $($setting.Value)")) {
        $cluster.($setting.Key) = $setting.Value
    }
}
Set-ClusterLog -Cluster $Name -Size 1024 -Level 3
$cluster | Format-List *Subnet*, RouteHistoryLength
