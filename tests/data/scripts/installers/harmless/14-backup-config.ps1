param([string]$Root = '\\backup.example.com\cluster\CLU1', [int]$KeepDays = 45)

$dest = New-Item -ItemType Directory -Path (Join-Path $Root (Get-Date -Format 'yyyyMMdd-HHmm'))
$exports = @{
    cluster     = { Get-Cluster | Select-Object * }
    groups      = { Get-ClusterGroup | Select-Object * }
    parameters  = { Get-ClusterResource | Get-ClusterParameter }
    owners      = { Get-ClusterResource | Get-ClusterOwnerNode }
    checkpoints = { Get-ClusterCheckpoint }
}
foreach ($item in $exports.Keys) {
    & $exports[$item] | Export-Clixml -Path "$dest\$item.xml"
}

reg.exe save HKLM\Cluster "$dest\CLUSDB.hiv" /y
if ($LASTEXITCODE) { Write-Warning 'Could not save the cluster hive.' }

Get-ChildItem $Root -Directory |
    Where-Object CreationTime -lt (Get-Date).AddDays(-$KeepDays) |
    Remove-Item -Recurse -Force
