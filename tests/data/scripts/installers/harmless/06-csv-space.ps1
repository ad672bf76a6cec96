# Monitoring probe. Exit 0 = OK, 1 = warning, 2 = critical.
param([int]$Warn = 20, [int]$Crit = 10)

$rows = foreach ($csv in Get-ClusterSharedVolume) {
    foreach ($info in $csv.SharedVolumeInfo) {
        [pscustomobject]@{
            Name       = $csv.Name
            Path       = $info.FriendlyVolumeName
            FreeGB     = [math]::Round($info.Partition.FreeSpace / 1GB, 1)
            Percent    = [int]$info.Partition.PercentFree
            Redirected = $info.RedirectedAccess
        }
    }
}
$lowest = ($rows | Measure-Object Percent -Minimum).Minimum
$detail = ($rows | ForEach-Object { '{0}={1}%' -f $_.Name, $_.Percent }) -join ' '

if (-not $rows) { 'OK: no CSVs'; exit 0 }
if ($lowest -lt $Crit) { "CRITICAL: $detail"; exit 2 }
if ($lowest -lt $Warn -or $rows.Redirected -contains $true) { "WARNING: $detail"; exit 1 }
"OK: $detail"
